import AviaryJute
import Testing

@testable import AviaryRecipeMachines

private let id = "0f7c1a2b-3c4d-4e5f-8a9b-0c1d2e3f4a5b"

@Test(arguments: [
    (ContenderMarker.mutex, "_c_\(id)-lock-"), (.write, "_c_\(id)-__WRIT__"),
    (.read, "_c_\(id)-__READ__"), (.latch, "_c_\(id)-latch-"),
    (.kazooLock, "0f7c1a2b3c4d4e5f8a9b0c1d2e3f4a5b__lock__"),
    (.kazooRead, "0f7c1a2b3c4d4e5f8a9b0c1d2e3f4a5b__rlock__"),
])
func `contenders have the names of the other libraries`(marker: ContenderMarker, name: String) {
    #expect(marker.name(id: id).description == name)
    let read = ContenderName(ByteString(name + "0000000012"))
    #expect(read?.marker == marker)
    #expect(read?.number == 12)
}

@Test(arguments: [
    "lock-12", "config", "0000000001", "_c_\(id)-lease-0000000001", "lock-9999999999",
])
func `other znodes are no contenders`(name: String) {
    #expect(ContenderName(ByteString(name)) == nil)
}

private func rival(of name: ByteString, _ others: ByteString...) -> ByteString? {
    ContenderName(name)?.rival(among: others + [name])?.name
}

@Test func `a contender waits for the last one before it that excludes it`() {
    #expect(rival(of: "a-lock-0000000003") == nil)
    #expect(
        rival(
            of: "a-lock-0000000003", "b-lock-0000000001", "c-lock-0000000002", "d-lock-0000000004")
            == "c-lock-0000000002")
    #expect(
        rival(of: "a__READ__0000000003", "b__WRIT__0000000001", "c__READ__0000000002")
            == "b__WRIT__0000000001")
    #expect(rival(of: "a__WRIT__0000000003", "c__READ__0000000002") == "c__READ__0000000002")
    #expect(rival(of: "a__READ__0000000003", "c__rlock__0000000002") == nil)
}

@Test func `contenders of all libraries exclude each other`() {
    #expect(rival(of: "a-lock-0000000003", "b__lock__0000000002") == "b__lock__0000000002")
    #expect(rival(of: "b__lock__0000000002", "x__READ__0000000001") == "x__READ__0000000001")
}

@Test func `the order survives the overflow of the numbers`() {
    #expect(ContenderName("a-lock--2147483648")?.number == .min)
    #expect(rival(of: "a-lock--2147483648", "b-lock-2147483647") == "b-lock-2147483647")
    #expect(rival(of: "b-lock-2147483647", "a-lock--2147483648") == nil)
}
