import AviaryRecipeMachines
import AviaryRecords

/// The watches of a guest's session, which each new server must get.
struct GuestWatches {
    private var data: [Path: [GuestSession.Origin]] = [:]
    private var existence: [Path: [GuestSession.Origin]] = [:]
    private var children: [Path: [GuestSession.Origin]] = [:]

    /// Records the watch that a request has set.
    mutating func left(
        by request: RecipeRequest, _ reply: RecipeReply, _ origin: GuestSession.Origin
    ) {
        switch (request, reply) {
        case (.getData(let path, watch: true), .data),
            (.exists(let path, watch: true), .existence(_?)):
            data[path, default: []].append(origin)
        case (.exists(let path, watch: true), .existence(nil)):
            existence[path, default: []].append(origin)
        case (.children(let path, watch: true), .children):
            children[path, default: []].append(origin)
        default: break
        }
    }

    /// Removes the watches that an event ends, and returns the requests that have set them.
    mutating func fire(_ event: WatcherEvent) -> [GuestSession.Origin] {
        var fired: [GuestSession.Origin] = []
        if event.type != 4 {
            fired += data.removeValue(forKey: event.path) ?? []
            fired += existence.removeValue(forKey: event.path) ?? []
        }
        if event.type == 4 || event.type == 2 {
            fired += children.removeValue(forKey: event.path) ?? []
        }
        return fired
    }

    /// Returns the request that sets all watches on a new server.
    func request(since zxid: Zxid) -> SetWatchesRequest {
        SetWatchesRequest(
            relativeZxid: zxid, dataWatches: data.keys.sorted(),
            existWatches: existence.keys.sorted(), childWatches: children.keys.sorted())
    }
}
