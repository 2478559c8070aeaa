// What the program says about files and paths that it cannot use.

import Messages
import Storage
import Testing

@testable import Commands

@Test(
    arguments: [
        (
            .permission, "cannot be opened (Permission denied)",
            ". To see which user may use it: ls -ld /"
        ),
        (.inputOutput, "cannot be made (File exists)", ". To see what is there: ls -ld /"),
        // These say all that is known.
        (.notFound, "does not exist", ""), (.refused, "holds the data of another server", ""),
    ] as [(StorageError.Code, String, String)])
func `advice about a file fits what is wrong`(
    code: StorageError.Code, message: String, advice: String
) {
    let error = StorageError(code, message, path: "/nosuch")
    #expect(LauncherError(forUser: error)?.description == "/nosuch \(message)\(advice)")
}

@Test(arguments: [
    ("/locks/", "looks like /locks"), ("locks", "/app/config"), ("//", "/app/config"),
])
func `an invalid path gets an example`(typed: String, example: String) {
    for verb in [["history"], ["log", "--path"], ["snapshot", "--path"]] {
        do {
            _ = try AviaryCommand.parseAsRoot(verb + [typed])
            Issue.record("\(verb) accepts \(typed)")
        } catch {
            let answer = AviaryCommand.message(for: error)
            #expect(answer.contains("\(typed) is not the path of a znode"))
            #expect(answer.contains(example))
        }
    }
}
