import Formats
import Testing

@Test func `encoded text is decoded unchanged`() {
    let encoded = PercentCoding.encode("a/b é%\n1", keeping: "/")
    #expect(encoded == "a/b%20%C3%A9%25%0A1")
    #expect(PercentCoding.decode(encoded.utf8) == Array("a/b é%\n1".utf8))
}

@Test(arguments: ["%", "a%4", "%+1", "%-0", "%zz"])
func `a percent sign without two digits is an error, or stands for itself`(text: String) {
    #expect(PercentCoding.decode(text.utf8) == nil)
    #expect(PercentCoding.decodeLeniently("%2f" + text) == "/" + text)
}
