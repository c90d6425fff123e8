/** Makes a PDF/A-3 an e-invoice. Source: Factur-X 1.07, chapter 6. */

import type { Invoice as Ubl } from '@e-invoice-eu/core'

const fileName = 'factur-x.xml'
/**
 * A placeholder for `&` while the XML is generated, because the library does not always escape `&`
 * (findings/xmlbuilder2-entity-text.sh). It is a control character, which `prune` has removed from all texts.
 */
const ampersand = '\u0080'
const namespace = 'urn:factur-x:pdfa:CrossIndustryDocument:invoice:1p0#'
const properties = Object.entries({
  DocumentType: 'INVOICE',
  DocumentFileName: fileName,
  Version: '1.0',
  ConformanceLevel: 'EN 16931',
})

/**
 * The schema declarations of the Factur-X metadata properties. PDF/A allows custom metadata only if the file
 * also contains its schema.
 */
const declarations = properties.map(
  ([name]) => `<rdf:li rdf:parseType="Resource">
    <pdfaProperty:name>${name}</pdfaProperty:name>
    <pdfaProperty:valueType>Text</pdfaProperty:valueType>
    <pdfaProperty:category>external</pdfaProperty:category>
    <pdfaProperty:description>${name} of the embedded invoice</pdfaProperty:description>
  </rdf:li>`,
)
const propertyNamespace = 'xmlns:pdfaProperty="http://www.aiim.org/pdfa/ns/property#"'
/**
 * The XMP metadata of an e-invoice. Don't change its whitespace: PDFs are rendered again on each download,
 * and an issued invoice must always have the same bytes.
 */
const metadata = `<rdf:Description rdf:about="" xmlns:fx="${namespace}">
  ${properties.map(([name, value]) => `<fx:${name}>${value}</fx:${name}>`).join('')}
</rdf:Description>
<rdf:Description rdf:about="" xmlns:pdfaExtension="http://www.aiim.org/pdfa/ns/extension/"
  xmlns:pdfaSchema="http://www.aiim.org/pdfa/ns/schema#" ${propertyNamespace}>
  <pdfaExtension:schemas><rdf:Bag><rdf:li rdf:parseType="Resource">
    <pdfaSchema:schema>Factur-X PDFA Extension Schema</pdfaSchema:schema>
    <pdfaSchema:namespaceURI>${namespace}</pdfaSchema:namespaceURI>
    <pdfaSchema:prefix>fx</pdfaSchema:prefix>
    <pdfaSchema:property><rdf:Seq>${declarations.join('')}</rdf:Seq></pdfaSchema:property>
  </rdf:li></rdf:Bag></pdfaExtension:schemas>
</rdf:Description>`

/** Attaches an invoice as CII XML, and declares it in the metadata. */
export async function attachEInvoice(pdf: PDFKit.PDFDocument, invoice: Ubl, issuedAt: Date): Promise<void> {
  // Import the library lazily, because most documents are not e-invoices.
  const { FormatFactoryService } = await import('@e-invoice-eu/core')
  // Use the library's format service directly. Its higher-level `InvoiceService` compiles a schema for every
  // invoice, and refuses currencies that are newer than the library.
  const format = new FormatFactoryService().createFormatService('CII', console)
  const masked = JSON.parse(JSON.stringify(invoice).replaceAll('&', ampersand)) as Ubl
  const xml = String(await format.generate(masked, { format: 'CII', lang: 'en' })).replaceAll(
    ampersand,
    '&amp;',
  )
  const dates = { creationDate: issuedAt, modifiedDate: issuedAt }
  const options = {
    name: fileName,
    type: 'text/xml',
    description: 'Factur-X',
    relationship: 'Alternative',
    ...dates,
  }
  pdf.file(Buffer.from(xml), options)
  pdf.appendXML(metadata)
}
