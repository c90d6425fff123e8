<?xml version="1.0" encoding="utf-8"?>
<rsm:CrossIndustryInvoice xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="urn:un:unece:uncefact:data:standard:CrossIndustryInvoice:100 ../schema/D16B%20SCRDM%20(Subset)/uncoupled%20clm/CII/uncefact/data/standard/CrossIndustryInvoice_100pD16B.xsd" xmlns:qdt="urn:un:unece:uncefact:data:standard:QualifiedDataType:100" xmlns:udt="urn:un:unece:uncefact:data:standard:UnqualifiedDataType:100" xmlns:rsm="urn:un:unece:uncefact:data:standard:CrossIndustryInvoice:100" xmlns:ram="urn:un:unece:uncefact:data:standard:ReusableAggregateBusinessInformationEntity:100">
	<rsm:ExchangedDocumentContext>
		<ram:BusinessProcessSpecifiedDocumentContextParameter>
			<ram:ID>B1</ram:ID>
		</ram:BusinessProcessSpecifiedDocumentContextParameter>
		<ram:GuidelineSpecifiedDocumentContextParameter>
			<ram:ID>urn:cen.eu:en16931:2017</ram:ID>
		</ram:GuidelineSpecifiedDocumentContextParameter>
	</rsm:ExchangedDocumentContext>
	<rsm:ExchangedDocument>
		<ram:ID>INV-000002</ram:ID>
		<ram:TypeCode>380</ram:TypeCode>
		<ram:IssueDateTime>
			<udt:DateTimeString format="102">20260103</udt:DateTimeString>
		</ram:IssueDateTime>
		<ram:IncludedNote>
			<ram:Content>Late payment bears interest at the ECB’s refinancing rate plus 10 percentage points.</ram:Content>
			<ram:SubjectCode>PMD</ram:SubjectCode>
		</ram:IncludedNote>
		<ram:IncludedNote>
			<ram:Content>Late payment incurs a fixed compensation of €40 for recovery costs.</ram:Content>
			<ram:SubjectCode>PMT</ram:SubjectCode>
		</ram:IncludedNote>
		<ram:IncludedNote>
			<ram:Content>No discount is given for early payment.</ram:Content>
			<ram:SubjectCode>AAB</ram:SubjectCode>
		</ram:IncludedNote>
		<ram:IncludedNote>
			<ram:Content>This invoice replaces invoice INV-000001.</ram:Content>
		</ram:IncludedNote>
		<ram:IncludedNote>
			<ram:Content>Amtsgericht Berlin, HRB 1234</ram:Content>
		</ram:IncludedNote>
	</rsm:ExchangedDocument>
	<rsm:SupplyChainTradeTransaction>
		<ram:IncludedSupplyChainTradeLineItem>
			<ram:AssociatedDocumentLineDocument>
				<ram:LineID>1</ram:LineID>
			</ram:AssociatedDocumentLineDocument>
			<ram:SpecifiedTradeProduct>
				<ram:SellerAssignedID>LAMP</ram:SellerAssignedID>
				<ram:Name>Lamp</ram:Name>
			</ram:SpecifiedTradeProduct>
			<ram:SpecifiedLineTradeAgreement>
				<ram:NetPriceProductTradePrice>
					<ram:ChargeAmount>10.0000</ram:ChargeAmount>
				</ram:NetPriceProductTradePrice>
			</ram:SpecifiedLineTradeAgreement>
			<ram:SpecifiedLineTradeDelivery>
				<ram:BilledQuantity unitCode="C62">2</ram:BilledQuantity>
			</ram:SpecifiedLineTradeDelivery>
			<ram:SpecifiedLineTradeSettlement>
				<ram:ApplicableTradeTax>
					<ram:TypeCode>VAT</ram:TypeCode>
					<ram:CategoryCode>S</ram:CategoryCode>
					<ram:RateApplicablePercent>20</ram:RateApplicablePercent>
				</ram:ApplicableTradeTax>
				<ram:SpecifiedTradeAllowanceCharge>
					<ram:ChargeIndicator>
						<udt:Indicator>false</udt:Indicator>
					</ram:ChargeIndicator>
					<ram:ActualAmount>2.00</ram:ActualAmount>
					<ram:Reason>Discount (SALE)</ram:Reason>
				</ram:SpecifiedTradeAllowanceCharge>
				<ram:SpecifiedTradeSettlementLineMonetarySummation>
					<ram:LineTotalAmount>18.00</ram:LineTotalAmount>
				</ram:SpecifiedTradeSettlementLineMonetarySummation>
			</ram:SpecifiedLineTradeSettlement>
		</ram:IncludedSupplyChainTradeLineItem>
		<ram:IncludedSupplyChainTradeLineItem>
			<ram:AssociatedDocumentLineDocument>
				<ram:LineID>2</ram:LineID>
			</ram:AssociatedDocumentLineDocument>
			<ram:SpecifiedTradeProduct>
				<ram:Name>Shipping (Parcel)</ram:Name>
			</ram:SpecifiedTradeProduct>
			<ram:SpecifiedLineTradeAgreement>
				<ram:NetPriceProductTradePrice>
					<ram:ChargeAmount>5.0000</ram:ChargeAmount>
				</ram:NetPriceProductTradePrice>
			</ram:SpecifiedLineTradeAgreement>
			<ram:SpecifiedLineTradeDelivery>
				<ram:BilledQuantity unitCode="C62">1</ram:BilledQuantity>
			</ram:SpecifiedLineTradeDelivery>
			<ram:SpecifiedLineTradeSettlement>
				<ram:ApplicableTradeTax>
					<ram:TypeCode>VAT</ram:TypeCode>
					<ram:CategoryCode>S</ram:CategoryCode>
					<ram:RateApplicablePercent>20</ram:RateApplicablePercent>
				</ram:ApplicableTradeTax>
				<ram:SpecifiedTradeSettlementLineMonetarySummation>
					<ram:LineTotalAmount>5.00</ram:LineTotalAmount>
				</ram:SpecifiedTradeSettlementLineMonetarySummation>
			</ram:SpecifiedLineTradeSettlement>
		</ram:IncludedSupplyChainTradeLineItem>
		<ram:ApplicableHeaderTradeAgreement>
			<ram:BuyerReference>1001</ram:BuyerReference>
			<ram:SellerTradeParty>
				<ram:Name>Müller &amp; Söhne &lt;Basar&gt; GmbH</ram:Name>
				<ram:SpecifiedLegalOrganization>
					<ram:ID schemeID="0002">303265045</ram:ID>
				</ram:SpecifiedLegalOrganization>
				<ram:DefinedTradeContact>
					<ram:TelephoneUniversalCommunication>
						<ram:CompleteNumber>+49 30 1234567</ram:CompleteNumber>
					</ram:TelephoneUniversalCommunication>
					<ram:EmailURIUniversalCommunication>
						<ram:URIID>shop@example.org</ram:URIID>
					</ram:EmailURIUniversalCommunication>
				</ram:DefinedTradeContact>
				<ram:PostalTradeAddress>
					<ram:PostcodeCode>10115</ram:PostcodeCode>
					<ram:LineOne>Marktstraße 1</ram:LineOne>
					<ram:CityName>Berlin</ram:CityName>
					<ram:CountryID>FR</ram:CountryID>
				</ram:PostalTradeAddress>
				<ram:URIUniversalCommunication>
					<ram:URIID schemeID="0225">303265045</ram:URIID>
				</ram:URIUniversalCommunication>
				<ram:SpecifiedTaxRegistration>
					<ram:ID schemeID="VA">FR40303265045</ram:ID>
				</ram:SpecifiedTaxRegistration>
			</ram:SellerTradeParty>
			<ram:BuyerTradeParty>
				<ram:Name>Żółć &amp;nbsp; "Ελλάς" Кириллица</ram:Name>
				<ram:SpecifiedLegalOrganization>
					<ram:ID schemeID="0002">404833048</ram:ID>
				</ram:SpecifiedLegalOrganization>
				<ram:DefinedTradeContact>
					<ram:PersonName>Erika Mustermann</ram:PersonName>
				</ram:DefinedTradeContact>
				<ram:PostalTradeAddress>
					<ram:PostcodeCode>51147</ram:PostcodeCode>
					<ram:LineOne>1 rue de l'Église</ram:LineOne>
					<ram:LineTwo>Bâtiment B</ram:LineTwo>
					<ram:LineThree>Étage 2, Porte 3</ram:LineThree>
					<ram:CityName>Köln</ram:CityName>
					<ram:CountryID>FR</ram:CountryID>
					<ram:CountrySubDivisionName>Bretagne</ram:CountrySubDivisionName>
				</ram:PostalTradeAddress>
				<ram:URIUniversalCommunication>
					<ram:URIID schemeID="0225">404833048</ram:URIID>
				</ram:URIUniversalCommunication>
				<ram:SpecifiedTaxRegistration>
					<ram:ID schemeID="VA">FR83404833048</ram:ID>
				</ram:SpecifiedTaxRegistration>
			</ram:BuyerTradeParty>
		</ram:ApplicableHeaderTradeAgreement>
		<ram:ApplicableHeaderTradeDelivery>
			<ram:ShipToTradeParty>
				<ram:Name>Max</ram:Name>
				<ram:PostalTradeAddress>
					<ram:PostcodeCode>29200</ram:PostcodeCode>
					<ram:LineOne>2 quai Est</ram:LineOne>
					<ram:CityName>Brest</ram:CityName>
					<ram:CountryID>FR</ram:CountryID>
				</ram:PostalTradeAddress>
			</ram:ShipToTradeParty>
			<ram:ActualDeliverySupplyChainEvent>
				<ram:OccurrenceDateTime>
					<udt:DateTimeString format="102">20260102</udt:DateTimeString>
				</ram:OccurrenceDateTime>
			</ram:ActualDeliverySupplyChainEvent>
		</ram:ApplicableHeaderTradeDelivery>
		<ram:ApplicableHeaderTradeSettlement>
			<ram:PaymentReference>1001</ram:PaymentReference>
			<ram:InvoiceCurrencyCode>EUR</ram:InvoiceCurrencyCode>
			<ram:SpecifiedTradeSettlementPaymentMeans>
				<ram:TypeCode>30</ram:TypeCode>
				<ram:PayeePartyCreditorFinancialAccount>
					<ram:IBANID>DE02120300000000202051</ram:IBANID>
					<ram:AccountName>Basar GmbH</ram:AccountName>
				</ram:PayeePartyCreditorFinancialAccount>
				<ram:PayeeSpecifiedCreditorFinancialInstitution>
					<ram:BICID>BYLADEM1001</ram:BICID>
				</ram:PayeeSpecifiedCreditorFinancialInstitution>
			</ram:SpecifiedTradeSettlementPaymentMeans>
			<ram:ApplicableTradeTax>
				<ram:CalculatedAmount>4.60</ram:CalculatedAmount>
				<ram:TypeCode>VAT</ram:TypeCode>
				<ram:BasisAmount>23.00</ram:BasisAmount>
				<ram:CategoryCode>S</ram:CategoryCode>
				<ram:RateApplicablePercent>20</ram:RateApplicablePercent>
			</ram:ApplicableTradeTax>
			<ram:SpecifiedTradePaymentTerms>
				<ram:Description>Amount due: €27.60.
Please pay by bank transfer, with the reference 1001.
Late payment bears interest at the ECB’s refinancing rate plus 10 percentage points. Late payment incurs a fixed compensation of €40 for recovery costs. No discount is given for early payment.</ram:Description>
				<ram:DueDateDateTime>
					<udt:DateTimeString format="102">20260117</udt:DateTimeString>
				</ram:DueDateDateTime>
			</ram:SpecifiedTradePaymentTerms>
			<ram:SpecifiedTradeSettlementHeaderMonetarySummation>
				<ram:LineTotalAmount>23.00</ram:LineTotalAmount>
				<ram:TaxBasisTotalAmount>23.00</ram:TaxBasisTotalAmount>
				<ram:TaxTotalAmount currencyID="EUR">4.60</ram:TaxTotalAmount>
				<ram:GrandTotalAmount>27.60</ram:GrandTotalAmount>
				<ram:TotalPrepaidAmount>0.00</ram:TotalPrepaidAmount>
				<ram:DuePayableAmount>27.60</ram:DuePayableAmount>
			</ram:SpecifiedTradeSettlementHeaderMonetarySummation>
			<ram:InvoiceReferencedDocument>
				<ram:IssuerAssignedID>INV-000001</ram:IssuerAssignedID>
			</ram:InvoiceReferencedDocument>
		</ram:ApplicableHeaderTradeSettlement>
	</rsm:SupplyChainTradeTransaction>
</rsm:CrossIndustryInvoice>