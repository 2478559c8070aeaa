import Formats
import Foundation
import Testing

@Test func `printed JSON is read back unchanged`() throws {
    let text = "a \"quoted\" \\ path\n\t\u{1} é 🐦"
    let value = JSONValue.object([
        JSONValue.Field("text", .string(text)), JSONValue.Field("none", JSONValue(nil as Int?)),
        JSONValue.Field(
            "list", .list([.integer(-3), .bool(true), .decimal(2.5), .decimal(-0.05)])),
    ])
    let read = try #require(
        JSONSerialization.jsonObject(with: Data(value.text.utf8)) as? [String: Any])
    #expect(read["text"] as? String == text)
    #expect(read["none"] is NSNull)
    #expect((read["list"] as? [NSNumber])?.map(\.doubleValue) == [-3, 1, 2.5, -0.05])
}

@Test func `each style has its own escapes`() {
    let value = JSONValue.string("\t\r\u{1b}\u{7f}")
    #expect(value.text == #""\t\u000d\u001b\u007f""#)
    #expect(value.text(.log) == #""\u0009\u000d\u001b\u007f""#)
    #expect(value.text(.apache) == #""\t\r\u001B"# + "\u{7f}\"")
}
