// Files from common editors, web pages and other systems: each has the same meaning as the clean
// file.

import AviaryRecords
import Foundation
import Testing

@testable import Configuration

private func parse(_ text: String) -> (ServerConfiguration, [String]) {
    let (configuration, problems) = ServerConfiguration.parse(text, file: "zoo.cfg")
    return (configuration, problems.map(\.message))
}

struct FilesAsSavedTests {
    private static let clean = "tickTime=7\ndataDir=/zö\nclientPort=1\nserver.1=a:2:3\n"

    @Test(
        arguments: [
            .utf8, .utf16, .utf16LittleEndian, .utf16BigEndian, .isoLatin1,
        ] as [String.Encoding])
    func `a file has the same meaning in every encoding`(_ encoding: String.Encoding) throws {
        let bytes = try #require(FilesAsSavedTests.clean.data(using: encoding))
        #expect(FileText.decode(Array(bytes)) == FilesAsSavedTests.clean)
    }

    @Test(arguments: [
        "\u{feff}" + clean, clean.replacing("\n", with: "\r\n"),
        clean.replacing("\n", with: " \t\n"),
        clean.replacing("=", with: "\u{a0}=\u{a0}"), clean.replacing("\n", with: "\u{a0}\n"),
        clean.replacing("ö", with: "\\u00f6"),
    ])
    func `byte-order marks, line ends and spaces change nothing`(_ text: String) {
        for text in [text, FileText.decode(Array(text.utf8))] {
            let (configuration, problems) = parse(text)
            #expect(configuration.tickTime == 7 && configuration.dataDirectory == "/zö")
            #expect(configuration.membership.members.first?.election.port == 3)
            #expect(problems == [])
        }
    }

    @Test func `all line ends become newlines when a file is read`() {
        #expect(FileText.decode(Array("1\r\n2\r3\n".utf8)) == "1\n2\n3\n")
        #expect(FileText.decode([0xef, 0xbb, 0xbf, 0x31]) == "1")
        #expect(FileText.decode([]) == "")
    }

    @Test func `no-break spaces are ignored around the words of a list`() {
        let (configuration, problems) = parse("dataDir=/d\n4lw.commands.whitelist=stat,\u{a0}mntr")
        #expect(configuration.fourLetterWords == "stat,mntr" && problems == [])
        #expect(parse("dataDir=/d\n4lw.commands.whitelist=stat mntr").1.count == 1)
    }

    @Test func `two escapes of a surrogate pair are one character`() {
        #expect(parse("dataDir=/\\uD83D\\uDE00.\\u00e9").0.dataDirectory == "/😀.é")
        #expect(parse("dataDir=/\\uD83D.").0.dataDirectory == "/\u{fffd}.")
    }

    @Test(arguments: [
        ("DATADIR=/d", "you wrote DATADIR, the key is dataDir"),
        ("dataDir=/d\ntickTIME=3", "you wrote tickTIME, the key is tickTime"),
        ("dataDir=/d\nServer.1=a:1:2", "you wrote Server.1, the key is server.1"),
    ])
    func `a key with wrong upper or lower case gives a hint with the right one`(
        _ text: String, _ words: String
    ) {
        #expect(parse(text).1.contains { $0.contains(words) })
    }

    @Test(arguments: [
        "clientPort=2181 # clients", "server.1=a:1:2 # the first", "admin.enableServer=true # yes",
        "dataLogDir=/l # logs", "sessionRequireClientSASLAuth=true # for all",
    ])
    func `a comment after a value is named as the cause of the error`(_ line: String) {
        #expect(parse("dataDir=/d\n\(line)").1.contains { $0.contains("move the comment") })
    }

    @Test(arguments: ["clientPort=\"2181\"", "server.1=\"a:1:2\"", "dataLogDir='/l'"])
    func `quotes around a value are named as the cause of the error`(_ line: String) {
        #expect(parse("dataDir=/d\n\(line)").1.contains { $0.contains("The quotes") })
    }

    @Test func `a file in the wrong encoding is reported as such`() {
        #expect(parse("\u{fffd}\u{fffd}d\0a\0").1.map { $0.contains("UTF-8") } == [true])
    }

    @Test func `the name that Java reads for a folder is computed`() {
        #expect(FileText.misread("/zö") == "/zÃ¶" && FileText.misread("/z") == "/z")
    }

    @Test(arguments: ["a\\b", "\\", "ö😀\t.", "a=b:c #d", ""])
    func `a value keeps its meaning when it is written again`(_ value: String) throws {
        let entry = PropertiesFile.Entry(key: "a", value: value, line: 1)
        #expect(PropertiesFile("a=\(entry.escaped.value)").entries == [entry])
        #expect(entry.escaped.value.utf8.allSatisfy { $0 < 0x80 })
    }

    /// This would take minutes if every line copied the value.
    @Test func `a value can have very many lines`() {
        let text = "a=\\\n" + String(repeating: "b\\\n", count: 200_000) + "c\nd=e"
        let entries = PropertiesFile(text).entries
        #expect(entries.map(\.key) == ["a", "d"] && entries.map(\.line) == [1, 200_003])
        #expect(entries[0].value.utf8.count == 200_001)
    }

    @Test func `no secret is shown, whatever the form of its line`() {
        let text = "a=1\r\n  x.password = s1\r\npassword\t\\\r\n  s2\r\n#password=s3\r\nb=2\r\n"
        let shown = PropertiesFile.text(text) { $0.hasSuffix("password") }
        #expect(
            shown == "a=1\r\nx.password=***\r\npassword=***\r\n#password=***\r\nb=2\r\n")
    }
}
