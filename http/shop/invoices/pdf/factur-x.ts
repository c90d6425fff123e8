/** Makes a PDF/A-3 an e-invoice. Source: Factur-X 1.07, chapter 6. */

import type { Invoice as Ubl } from '@e-invoice-eu/core'

const fileName = 'factur-x.xml'
/**
 * Stands in for `&`, which the library does not always escape (findings/xmlbuilder2-entity-text.sh). No text
 * has it.
 */
const ampersand = '\u0080'
const namespace = 'urn:factur-x:pdfa:CrossIndustryDocument:invoice:1p0#'
const properties = Object.entries({
  DocumentType: 'INVOICE',
  DocumentFileName: fileName,
  Version: '1.0',
  ConformanceLevel: 'EN 16931',
})

/** PDF/A allows only metadata whose schema is in the file. */
const declarations = properties.map(
  ([name]) => `<rdf:li rdf:parseType="Resource">
    <pdfaProperty:name>${name}</pdfaProperty:name>
    <pdfaProperty:valueType>Text</pdfaProperty:valueType>
    <pdfaProperty:category>external</pdfaProperty:category>
    <pdfaProperty:description>${name} of the embedded invoice</pdfaProperty:description>
  </rdf:li>`,
)
// Even its white space must not change, because an issued document keeps its bytes.
const metadata = `<rdf:Description rdf:about="" xmlns:fx="${namespace}">
  ${properties.map(([name, value]) => `<fx:${name}>${value}</fx:${name}>`).join('')}
</rdf:Description>
<rdf:Description rdf:about="" xmlns:pdfaExtension="http://www.aiim.org/pdfa/ns/extension/"
  xmlns:pdfaSchema="http://www.aiim.org/pdfa/ns/schema#" \
xmlns:pdfaProperty="http://www.aiim.org/pdfa/ns/property#">
  <pdfaExtension:schemas><rdf:Bag><rdf:li rdf:parseType="Resource">
    <pdfaSchema:schema>Factur-X PDFA Extension Schema</pdfaSchema:schema>
    <pdfaSchema:namespaceURI>${namespace}</pdfaSchema:namespaceURI>
    <pdfaSchema:prefix>fx</pdfaSchema:prefix>
    <pdfaSchema:property><rdf:Seq>${declarations.join('')}</rdf:Seq></pdfaSchema:property>
  </rdf:li></rdf:Bag></pdfaExtension:schemas>
</rdf:Description>`

/** Attaches an invoice as CII XML, and declares it in the metadata. */
export async function attachEInvoice(pdf: PDFKit.PDFDocument, invoice: Ubl, issuedAt: Date): Promise<void> {
  // Imported here, because most documents don't need it.
  const { FormatFactoryService } = await import('@e-invoice-eu/core')
  // Its `InvoiceService` compiles a schema for every invoice, and refuses currencies that are newer than the
  // library.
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
