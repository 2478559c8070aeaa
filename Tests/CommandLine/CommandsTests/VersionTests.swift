import Testing

@testable import Commands
@testable import Takeover

@Test func `the version names a tag before the commit`() {
    #expect(AviaryCommand.origin(commit: "1a2b", tag: "") == "commit 1a2b")
    #expect(AviaryCommand.origin(commit: "1a2b", tag: "v0.1.0") == "tag v0.1.0\ncommit 1a2b")
}

@Test(arguments: ["", "v0.1.0"])
func `a takeover reads the version with and without a tag`(tag: String) {
    let output = "0.1.0\n" + AviaryCommand.origin(commit: "67fa324d6c0123", tag: tag)
    #expect(InstalledProgram.title(in: output) == "0.1.0 (67fa324d6c)")
}
