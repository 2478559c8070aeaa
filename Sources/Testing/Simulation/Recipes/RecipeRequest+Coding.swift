import AviaryJute
import AviaryRecipeMachines
import AviaryRecords

// The requests of recipes on the wire, and their replies.

extension RecipeRequest {
    var opCode: OpCode {
        switch self {
        case .create(_, _, _, let kind): kind == .container ? .createContainer : .create2
        case .delete: .delete
        case .setData: .setData
        case .getData: .getData
        case .exists: .exists
        case .children: .getChildren2
        case .commit: .multi
        case .sync, .catchUp: .sync
        }
    }

    func writeBody(to writer: inout JuteWriter) {
        switch self {
        case .create(let path, let data, let acl, let kind):
            CreateRequest(path: path, data: data, acl: acl, flags: kind.flags).write(to: &writer)
        case .delete(let path, let version):
            DeleteRequest(path: path, version: version).write(to: &writer)
        case .setData(let path, let data, let version):
            SetDataRequest(path: path, data: data, version: version).write(to: &writer)
        case .getData(let path, let watch), .exists(let path, let watch),
            .children(let path, let watch):
            WatchableRequest(path: path, watch: watch).write(to: &writer)
        case .commit(let changes):
            for change in changes { change.write(to: &writer) }
            MultiHeader.end.write(to: &writer)
        case .sync(let path), .catchUp(let path): writer.writeBuffer(path.bytes)
        }
    }

    /// Reads the reply to this request.
    func reply(_ error: ErrorCode, _ reader: inout JuteReader) -> RecipeReply {
        if case .exists = self, error == .noNode { return .existence(nil) }
        guard error == .ok else { return .failed(error) }
        do throws(JuteError) {
            switch self {
            case .create:
                let created = try Create2Response(from: &reader)
                return .created(created.path, created.stat)
            case .delete, .sync, .catchUp: return .done
            case .setData: return .changed(try Stat(from: &reader))
            case .exists: return .existence(try Stat(from: &reader))
            case .getData:
                let found = try GetDataResponse(from: &reader)
                return .data(found.data ?? [], found.stat)
            case .children:
                let found = try GetChildren2Response(from: &reader)
                return .children(found.children, found.stat)
            case .commit: return try Self.results(&reader)
            }
        } catch {
            return .failed(.marshallingError)
        }
    }

    private static func results(_ reader: inout JuteReader) throws(JuteError) -> RecipeReply {
        var paths: [Path?] = []
        var failure: ErrorCode?
        while true {
            let header = try MultiHeader(from: &reader)
            if header.isDone { return failure.map { .failed($0) } ?? .committed(paths) }
            switch header.type {
            case .create2: paths.append(try Create2Response(from: &reader).path)
            case .setData:
                _ = try Stat(from: &reader)
                paths.append(nil)
            case .error:
                let code = ErrorCode(rawValue: try reader.readInt32())
                // The other operations are reported as undone.
                if code != .ok, code != .runtimeInconsistency { failure = code }
            default: paths.append(nil)
            }
        }
    }
}

extension RecipeChange {
    fileprivate func write(to writer: inout JuteWriter) {
        func header(_ type: OpCode) {
            MultiHeader(type: type, error: ErrorCode(rawValue: -1)).write(to: &writer)
        }
        switch self {
        case .create(let path, let data, let acl, let kind):
            header(.create2)
            CreateRequest(path: path, data: data, acl: acl, flags: kind.flags).write(to: &writer)
        case .delete(let path, let version):
            header(.delete)
            DeleteRequest(path: path, version: version).write(to: &writer)
        case .setData(let path, let data, let version):
            header(.setData)
            SetDataRequest(path: path, data: data, version: version).write(to: &writer)
        }
    }
}

extension ZnodeKind {
    fileprivate var flags: Int32 {
        switch self {
        case .persistent: 0
        case .ephemeral: 1
        case .persistentSequential: 2
        case .ephemeralSequential: 3
        case .container: 4
        }
    }
}
