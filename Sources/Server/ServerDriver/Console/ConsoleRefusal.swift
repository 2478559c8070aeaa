import AviaryRecords
import Formats
import NIOHTTP1

/// The reason why the console gives no answer, as one sentence for people.
struct ConsoleRefusal: Error, Equatable {
    let status: Int
    let text: String

    init(_ status: Int, _ text: String) {
        self.status = status
        self.text = text
    }

    /// Explains the result of a request to the tree.
    init(_ code: ErrorCode, _ path: Path) {
        switch code {
        case .noAuth: self.init(403, "The ACL of \(path), or of its parent, does not allow this.")
        case .noNode: self.init(404, "\(path) does not exist.")
        case .nodeExists: self.init(409, "\(path) exists already.")
        case .notEmpty: self.init(409, "\(path) has children. Delete them first.")
        case .badVersion:
            self.init(409, "\(path) has been changed in the meantime. Look at its data again.")
        case .quotaExceeded, .noRoom:
            self.init(409, "A quota or the memory limit does not allow this change of \(path).")
        case .noChildrenForEphemerals:
            self.init(409, "\(path) would be below an ephemeral znode, which has no children.")
        case .badArguments, .invalidACL: self.init(400, "No znode can have the path \(path).")
        case .notReadOnly, .connectionLoss, .operationTimeout:
            self.init(503, "No majority: this server cannot change \(path) now.")
        default: self.init(500, "The server has answered with the error \(code.rawValue).")
        }
    }

    /// The answer with this refusal.
    var response: HTTPResponse {
        HTTPResponse(status, .fields(["error": .string(text)]))
    }
}

extension HTTPResponse {
    /// Creates an answer of the console in JSON.
    init(_ status: Int, _ value: JSONValue) {
        self.init(HTTPResponseStatus(statusCode: status), "application/json", value.text)
        protect()
    }

    /// Keeps the answer out of caches and out of other websites.
    mutating func protect() {
        for (name, value) in [
            ("Cache-Control", "no-store"), ("X-Content-Type-Options", "nosniff"),
            ("Referrer-Policy", "no-referrer"), ("X-Frame-Options", "DENY"),
            ("Cross-Origin-Resource-Policy", "same-origin"),
        ] { headers.replaceOrAdd(name: name, value: value) }
    }
}
