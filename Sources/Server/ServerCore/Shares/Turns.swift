import AviaryRecords
import DequeModule

/// Decides which connection the server reads next, and for how much work.
///
/// A turn is the work between two looks of the driver at its sockets. While a turn has work left and
/// no connection waits, the server takes requests as they come. Otherwise connections queue up.
struct Turns {
    /// The resource that a connection waits for.
    enum Need {
        case work
        /// Room in the `WriteWindow`.
        case room
    }

    /// Beyond so many waiting connections, each gets less than a whole turn.
    ///
    /// It is also the most connections in one turn, because each reply costs a system call.
    private static let wholeTurnsMax = 64

    private let size: Int
    private var forWork: FairQueue
    private var forRoom: FairQueue
    /// The connections that pass the queues, one in each turn.
    private var urgent = Deque<ConnectionID>()
    /// What this turn has left for each queue.
    private var left: (work: Int, room: Int, urgent: Bool)
    /// The connection that was called last, with the work that it has left.
    private var called: (id: ConnectionID, need: Need, credit: Int)?
    var window: WriteWindow

    init(_ settings: ShareSettings) {
        size = settings.turnWork
        left = (size, size, true)
        forWork = FairQueue(lead: size)
        forRoom = FairQueue(lead: settings.narrowWindow)
        window = WriteWindow(settings)
    }

    /// Whether a connection waits, and another turn would serve it.
    var isWanted: Bool { !forWork.isEmpty || !urgent.isEmpty || !forRoom.isEmpty && window.hasRoom }

    /// Returns the work that a connection may cause now.
    func allowance(of id: ConnectionID) -> Int {
        if let called, called.id == id { return called.credit }
        return forWork.isEmpty ? left.work : 0
    }

    /// Whether a heavy writer may add a write now.
    func hasRoom(for id: ConnectionID) -> Bool {
        window.hasRoom && (forRoom.isEmpty || called?.id == id && called?.need == .room)
    }

    /// Records the work and the weight of the requests that the server has just taken.
    mutating func spend(work: Int, weight: Int, by id: ConnectionID) {
        let isCalled = called?.id == id
        if isCalled { called?.credit -= work }
        if isCalled, called?.need == .room { left.room -= work } else { left.work -= work }
        charge(work: work, weight: weight, to: id)
    }

    /// Moves a connection back in the queues, for costs that it has caused.
    func charge(work: Int, weight: Int = 0, to id: ConnectionID) {
        forWork.charge(id, work)
        forRoom.charge(id, weight)
    }

    mutating func wait(_ id: ConnectionID, of owner: Identity, for need: Need) {
        if need == .work { forWork.add(id, of: owner) } else { forRoom.add(id, of: owner) }
    }

    /// Lets a waiting connection pass the others.
    mutating func hurry(_ id: ConnectionID) {
        forWork.remove(id)
        forRoom.remove(id)
        urgent.append(id)
    }

    mutating func forget(_ id: ConnectionID) {
        forWork.forget(id)
        forRoom.forget(id)
    }

    mutating func begin() { left = (size, size, true) }

    /// Calls the next connection of this turn; returns nil if the turn is over.
    mutating func callNext() -> ConnectionID? {
        let count = max(Turns.wholeTurnsMax, forWork.count)
        let credit = max(1, size * Turns.wholeTurnsMax / count)
        if left.urgent, let id = urgent.popFirst() {
            left.urgent = false
            // The urgent connection spends a turn of its own, so that the queues still move.
            left.room += credit
            called = (id, .room, credit)
        } else if left.work > 0, let id = forWork.first() {
            forWork.remove(id)
            called = (id, .work, credit)
            left.work -= size / Turns.wholeTurnsMax
        } else if left.room > 0, window.hasRoom, let id = forRoom.first() {
            forRoom.remove(id)
            called = (id, .room, credit)
        } else {
            called = nil
        }
        return called?.id
    }
}
