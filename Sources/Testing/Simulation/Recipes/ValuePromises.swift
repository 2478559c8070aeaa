import AviaryRecipeMachines
import AviaryRecords

/// What the replacements of a value promise.
///
/// A confirmed one has replaced exactly the version that it names, a refused one has changed nothing,
/// and an uncertain one has done one of both. Each replacement writes another number.
final class ValuePromises {
    private enum Outcome { case unknown, done, nothing }

    private struct Attempt {
        /// The version that the guest has seen; -1 if there was no value.
        var old: Int32
        var outcome = Outcome.unknown
        /// Whether the guest was told that there is a newer value.
        var isRefused = false
    }

    private var attempts: [UInt32: Attempt] = [:]
    /// The number in each version that a guest has written or seen.
    private var history: [Int32: UInt32] = [:]

    func begins(_ item: UInt32, replacing old: Int32?) { attempts[item] = Attempt(old: old ?? -1) }

    /// A guest has learned the result of its replacement; `isReplaced` is nil if it is uncertain.
    func ended(
        _ item: UInt32, _ isReplaced: Bool?, isRefused: Bool, _ fail: RecipePromises.Fail
    ) {
        guard let old = attempts[item]?.old, let isReplaced else { return }
        attempts[item]?.outcome = isReplaced ? .done : .nothing
        attempts[item]?.isRefused = isRefused && !isReplaced
        if isReplaced {
            note(item, old + 1, fail)
        } else if history.values.contains(item) {
            fail("the value was replaced by \(item), and its guest was told the opposite")
        }
    }

    /// A guest has seen the value.
    func saw(_ znode: CachedZnode, _ fail: RecipePromises.Fail) {
        note(RecipePromises.number(znode.data), znode.stat.version, fail)
    }

    private func note(_ item: UInt32, _ version: Int32, _ fail: RecipePromises.Fail) {
        if let other = history[version], other != item {
            fail("version \(version) of the value is \(other) and \(item)")
        }
        history[version] = item
        guard let attempt = attempts[item] else { return fail("no guest has written \(item)") }
        if attempt.old + 1 != version {
            fail("\(item) has replaced version \(version - 1), and not \(attempt.old)")
        }
        if attempt.outcome == .nothing {
            fail("\(item) is the value, but its guest was told that nothing has changed")
        }
    }

    /// Checks the last value when all guests have ended their work.
    func checkEnd(_ znode: CachedZnode?, _ fail: RecipePromises.Fail) {
        if let znode { saw(znode, fail) }
        let last = znode?.stat.version ?? -1
        let possible = Set(attempts.values.filter { $0.outcome != .nothing }.map(\.old))
        for old in -1..<last where !possible.contains(old) {
            fail("no guest can have replaced version \(old) of the value")
        }
        if let newest = history.keys.max(), newest > last {
            fail("version \(newest) of the value is gone")
        }
        for (item, attempt) in attempts.sorted(by: { $0.key < $1.key })
        where attempt.isRefused && attempt.old >= last {
            fail("\(item) was refused, but no guest has replaced version \(attempt.old)")
        }
    }
}
