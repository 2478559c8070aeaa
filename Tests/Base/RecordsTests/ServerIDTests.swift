import AviaryRecords
import Testing

/// The rules for the ids of an ensemble's servers.
@Suite struct ServerIDTests {
    private func refusal(_ ids: [Int64], joining: [Int64] = [], extended: Bool = false) -> String? {
        ServerID.refusal(
            of: ids.map { ServerID($0) }, joining: joining.map { ServerID($0) },
            extendedTypesEnabled: extended)
    }

    @Test func `ids from 0 are allowed, also above 255`() {
        #expect(refusal([0, 1, 2]) == nil)
        #expect(refusal([0, 300, 511]) == nil)
        #expect(refusal([Int64.max - 1]) == nil)
        #expect(refusal([3, 3]) == nil)
    }

    @Test func `ids that Apache ZooKeeper reserves are refused`() {
        #expect(refusal([-1])?.contains("-1 cannot be a server's id") == true)
        #expect(refusal([Int64.max])?.contains("cannot be a server's id") == true)
    }

    @Test func `ids that share their lowest byte are refused`() {
        #expect(refusal([1, 2, 257])?.contains("server ids 1 and 257") == true)
        #expect(refusal([0, 256])?.contains("same session id") == true)
        #expect(refusal([257], joining: [1, 2])?.contains("server ids 1 and 257") == true)
    }

    @Test func `existing members are not checked again`() {
        #expect(refusal([1, 257, 3], joining: [1, 257]) == nil)
        #expect(refusal([513], joining: [1, 257]) != nil)
    }

    @Test func `with extended types the highest id is 254`() {
        #expect(refusal([0, 254], extended: true) == nil)
        #expect(refusal([255], extended: true)?.contains("extendedTypesEnabled") == true)
        #expect(refusal([300], extended: true)?.contains("254") == true)
    }
}
