import Testing

@testable import AviaryRecords

struct Base64Tests {
    @Test func `every text leads back to its bytes, also without padding`() {
        for count in 0...5 {
            let data = (0..<count).map { UInt8($0 * 50) }
            let text = String(decoding: Base64.encode(data), as: UTF8.self)
            #expect(Base64.decode(text) == data)
            #expect(Base64.decode(text.filter { $0 != "=" }) == data)
        }
        #expect(Base64.encode(Array("two words".utf8)) == Array("dHdvIHdvcmRz".utf8))
        #expect(Base64.encode([1]) == Array("AQ==".utf8))
    }

    @Test(arguments: ["a", "****", "AQ=", "A===", "AQ==="])
    func `an invalid text has no bytes`(_ text: String) {
        #expect(Base64.decode(text) == nil)
    }
}
