// One registry of watches, by path for events and by watcher for the end of a connection.

import AviaryRecords

/// The watches of one registry.
struct PathWatches: Sendable {
    private struct Watch: Sendable {
        var watcher: WatcherID
        var modes: WatchModes
    }

    /// The watches of each path, sorted by watcher; no list is empty.
    private var watches: [Path: [Watch]] = [:]
    /// The paths of each watcher; no set is empty.
    private var paths: [WatcherID: Set<Path>] = [:]
    /// The paths of recursive watches, each counted once for each of its recursive watchers.
    private var recursive = PathIndex()
    /// The number of watches; a watcher counts once for each path.
    private(set) var count = 0
    /// The watchers of paths that have many, and no standard watch; kept from one event to the next.
    private var lastingCrowds: [Path: [WatcherID]] = [:]
    /// The same for the recursive watchers of a path.
    private var recursiveCrowds: [Path: [WatcherID]] = [:]
    private static let crowdMin = 16

    var watcherCount: Int { paths.count }
    var pathCount: Int { watches.count }

    /// Returns the number of watchers of `path`, or 0 if this one had a watch already.
    mutating func add(_ watcher: WatcherID, _ path: Path, _ modes: WatchModes) -> Int {
        if modes.isEmpty { return 0 }
        forgetCrowds(of: path)
        var watcherCount = 0
        let (place, found) = PathWatches.place(of: watcher, in: watches[path] ?? [])
        if !found {
            watcherCount = PathWatches.insert(
                Watch(watcher: watcher, modes: []), at: place, in: &watches[path, default: []])
            paths[watcher, default: []].insert(path)
            count += 1
        }
        let old = watches[path]?[place].modes ?? []
        if modes.contains(.recursive), !old.contains(.recursive) { recursive.insert(path) }
        watches[path]?[place].modes = old.union(modes)
        return watcherCount
    }

    /// Returns the new length of the list.
    private static func insert(_ watch: Watch, at place: Int, in list: inout [Watch]) -> Int {
        list.insert(watch, at: place)
        return list.count
    }

    func count(of path: Path) -> Int { watches[path]?.count ?? 0 }

    func modes(of watcher: WatcherID, _ path: Path) -> WatchModes {
        guard let list = watches[path] else { return [] }
        let (place, found) = PathWatches.place(of: watcher, in: list)
        return found ? list[place].modes : []
    }

    /// Removes modes of a watch; returns false if the watch had none of them.
    mutating func remove(_ watcher: WatcherID, _ path: Path, _ modes: WatchModes) -> Bool {
        let old = self.modes(of: watcher, path)
        if old.isDisjoint(with: modes) { return false }
        if old.contains(.recursive), modes.contains(.recursive) { recursive.remove(path) }
        setModes(of: watcher, path, to: old.subtracting(modes))
        return true
    }

    mutating func removeAll(of watcher: WatcherID) {
        // The order of the set does not matter, because the removals do not depend on each other.
        for path in paths[watcher] ?? [] { _ = remove(watcher, path, .any) }
    }

    private mutating func setModes(of watcher: WatcherID, _ path: Path, to modes: WatchModes) {
        guard var list = watches.removeValue(forKey: path) else { return }
        forgetCrowds(of: path)
        let (place, found) = PathWatches.place(of: watcher, in: list)
        if found, modes.isEmpty {
            list.remove(at: place)
            forget(path, of: watcher)
        } else if found {
            list[place].modes = modes
        }
        if !list.isEmpty { watches[path] = list }
    }

    private mutating func forgetCrowds(of path: Path) {
        if !lastingCrowds.isEmpty { lastingCrowds[path] = nil }
        if !recursiveCrowds.isEmpty { recursiveCrowds[path] = nil }
    }

    private mutating func forget(_ path: Path, of watcher: WatcherID) {
        count -= 1
        paths[watcher]?.remove(path)
        if paths[watcher]?.isEmpty == true { paths[watcher] = nil }
    }

    /// Returns the watchers of `path`, sorted, each once, and removes their standard watches on it.
    mutating func fire(_ path: Path) -> [WatcherID] {
        var watchers = fireStandard(path)
        if recursive.isEmpty { return watchers }
        for ancestor in recursive.above(path) {
            watchers = PathWatches.union(watchers, recursiveWatchers(of: ancestor))
        }
        return watchers
    }

    private mutating func recursiveWatchers(of path: Path) -> [WatcherID] {
        if let known = recursiveCrowds[path] { return known }
        let list = watches[path] ?? []
        let watchers = list.filter { $0.modes.contains(.recursive) }.map(\.watcher)
        if list.count >= PathWatches.crowdMin { recursiveCrowds[path] = watchers }
        return watchers
    }

    /// Merges two sorted lists.
    private static func union(_ one: [WatcherID], _ other: [WatcherID]) -> [WatcherID] {
        if one.isEmpty || one == other { return other }
        var all: [WatcherID] = []
        all.reserveCapacity(one.count + other.count)
        var next = 0
        for watcher in one {
            while next < other.count, other[next] <= watcher {
                if other[next] < watcher { all.append(other[next]) }
                next += 1
            }
            all.append(watcher)
        }
        all += other[next...]
        return all
    }

    private mutating func fireStandard(_ path: Path) -> [WatcherID] {
        guard let list = watches[path] else { return [] }
        if let known = lastingCrowds[path] { return known }
        let remaining = list.compactMap { watch in
            let modes = watch.modes.subtracting(.standard)
            return modes.isEmpty ? nil : Watch(watcher: watch.watcher, modes: modes)
        }
        watches[path] = remaining.isEmpty ? nil : remaining
        for watch in list where watch.modes == .standard { forget(path, of: watch.watcher) }
        if remaining.count >= PathWatches.crowdMin {
            lastingCrowds[path] = remaining.map(\.watcher)
        }
        return list.map(\.watcher)
    }

    /// Returns the paths that a watcher watches.
    func paths(of watcher: WatcherID) -> Set<Path> { paths[watcher] ?? [] }

    var pathsByWatcher: [(watcher: WatcherID, paths: [Path])] {
        paths.sorted { $0.key < $1.key }.map { ($0.key, $0.value.sorted()) }
    }

    var watchersByPath: [(path: Path, watchers: [WatcherID])] {
        watches.sorted { $0.key < $1.key }.map { ($0.key, $0.value.map(\.watcher)) }
    }

    /// Returns the position of a watcher in a sorted list, or where to insert it.
    private static func place(
        of watcher: WatcherID, in list: [Watch]
    ) -> (index: Int, found: Bool) {
        var low = 0
        var high = list.count
        while low < high {
            let middle = (low + high) / 2
            if list[middle].watcher < watcher { low = middle + 1 } else { high = middle }
        }
        return (low, low < list.count && list[low].watcher == watcher)
    }
}
