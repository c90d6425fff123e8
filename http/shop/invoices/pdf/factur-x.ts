/** Makes a PDF/A-3 an e-invoice. Source: Factur-X 1.07, chapter 6. */

import XmlBuilder from 'fast-xml-builder'
import type { XmlContent } from '#http/shop/invoices/e-invoice.ts'

const fileName = 'factur-x.xml'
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
/** The XMP metadata of an e-invoice. */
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

const standard = 'urn:un:unece:uncefact:data:standard'
const rootAttributes = {
  '@_xmlns:xsi': 'http://www.w3.org/2001/XMLSchema-instance',
  '@_xsi:schemaLocation': `${standard}:CrossIndustryInvoice:100 ../schema/D16B%20SCRDM%20(Subset)/uncoupled%20clm/CII/uncefact/data/standard/CrossIndustryInvoice_100pD16B.xsd`,
  '@_xmlns:qdt': `${standard}:QualifiedDataType:100`,
  '@_xmlns:udt': `${standard}:UnqualifiedDataType:100`,
  '@_xmlns:rsm': `${standard}:CrossIndustryInvoice:100`,
  '@_xmlns:ram': `${standard}:ReusableAggregateBusinessInformationEntity:100`,
}
const builder = new XmlBuilder({
  ignoreAttributes: false,
  suppressEmptyNode: true,
  format: true,
  indentBy: '\t',
})

/**
 * Returns the XML file of an e-invoice. Don't change its format: the file is written again on each download,
 * and must have the same bytes as the file that the buyer has received, which is the legal original.
 */
export function formatEInvoice(invoice: XmlContent): string {
  const xml = builder.build({ 'rsm:CrossIndustryInvoice': { ...rootAttributes, ...invoice } })
  // Undo the escaping of quotes, which issued files don't have. Only an attribute would need it, and the
  // attributes contain nothing but codes.
  const root = xml.trimEnd().replaceAll('&quot;', '"').replaceAll('&apos;', "'")
  return `<?xml version="1.0" encoding="utf-8"?>\n${root}`
}

/** Attaches an e-invoice to a PDF, and declares it in the metadata. */
export function attachEInvoice(pdf: PDFKit.PDFDocument, invoice: XmlContent, issuedAt: Date): void {
  const dates = { creationDate: issuedAt, modifiedDate: issuedAt }
  const options = {
    name: fileName,
    type: 'text/xml',
    description: 'Factur-X',
    relationship: 'Alternative',
    ...dates,
  }
  pdf.file(Buffer.from(formatEInvoice(invoice)), options)
  pdf.appendXML(metadata)
}
