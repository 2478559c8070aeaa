import AviaryRecords
import Configuration
import Testing

/// The `myid` file as common editors save it.
@Suite struct MyIDTests {
    @Test(arguments: [
        ("1", 1), ("1\n", 1), ("1\r\n", 1), ("1\r", 1), (" 1 \n", 1), ("\u{feff}1\r\n", 1),
        ("\u{a0}1", 1),
        ("0\n", 0), ("300\n", 300), ("254\nsecond line\n", 254),
    ])
    func `the id is the number in the first line`(text: String, id: Int64) throws {
        #expect(try MyID.parse(text, file: "myid") == ServerID(id))
    }

    @Test(arguments: [
        ("", "a number"), ("\n1", "a number"), ("one", "\"one\""), ("1 2", "\"1 2\""),
        ("-1", "cannot be a server's id"), ("1\u{0}\r\u{0}\n\u{0}", "UTF-16"),
    ])
    func `any other content is refused with the reason`(text: String, reason: String) {
        #expect {
            try MyID.parse(text, file: "myid")
        } throws: { error in
            (error as? ConfigurationProblem)?.message.contains(reason) == true
        }
    }
}
