import PasswordSealing
import Testing

/// Passwords that only one connection's server can read.
struct PasswordKeyTests {
    private let key = PasswordKey()
    private let password = Array("super:the password".utf8)

    @Test func `only its key opens a sealed password`() throws {
        let sealed = try #require(PasswordKey.seal(password, for: key.publicKey))
        #expect(key.open(sealed) == password && sealed.firstRange(of: password) == nil)
        #expect(PasswordKey().open(sealed) == nil)
    }

    @Test func `a changed or cut password does not open`() throws {
        let sealed = try #require(PasswordKey.seal(password, for: key.publicKey))
        for place in sealed.indices {
            var changed = sealed
            changed[place] ^= 1
            #expect(key.open(changed) == nil && key.open(Array(sealed[..<place])) == nil)
        }
    }

    @Test(arguments: [0, 31, 33])
    func `bytes of another length are no key`(count: Int) {
        let zeros = [UInt8](repeating: 0, count: count)
        #expect(PasswordKey.seal(password, for: zeros) == nil)
    }

    @Test func `a sender whose key is all zeros is refused`() {
        #expect(key.open([UInt8](repeating: 0, count: 64)) == nil)
    }
}
