/// Scheduled events, ordered by time.
///
/// Events with the same time keep the order in which they were scheduled.
package struct EventQueue<Event> {
    /// The time of an event and its index in `events`.
    ///
    /// The heap moves only entries; the events stay at their index.
    private struct Entry {
        var time: Int64
        var sequence: UInt64
        var place: Int

        func isBefore(_ other: Entry) -> Bool {
            (time, sequence) < (other.time, other.sequence)
        }
    }

    private var heap: [Entry] = []
    private var events: [Event?] = []
    private var free: [Int] = []
    private var sequence: UInt64 = 0

    package init() {}

    /// The number of scheduled events.
    package var count: Int { heap.count }

    /// The time of the next event; nil if the queue is empty.
    package var nextTime: Int64? { heap.first?.time }

    /// Schedules an event.
    package mutating func schedule(_ event: Event, at time: Int64) {
        sequence += 1
        let entry = Entry(time: time, sequence: sequence, place: keep(event))
        heap.append(entry)
        var child = heap.count - 1
        while child > 0 {
            let parent = (child - 1) / 2
            guard entry.isBefore(heap[parent]) else { break }
            heap[child] = heap[parent]
            child = parent
        }
        heap[child] = entry
    }

    /// Removes and returns the next event; nil if the queue is empty.
    package mutating func popFirst() -> (time: Int64, event: Event)? {
        guard let first = heap.first, let event = events[first.place].take() else { return nil }
        free.append(first.place)
        let last = heap.removeLast()
        if !heap.isEmpty { sink(last) }
        return (first.time, event)
    }

    /// Stores an event at a free index and returns the index.
    private mutating func keep(_ event: Event) -> Int {
        guard let place = free.popLast() else {
            events.append(event)
            return events.count - 1
        }
        events[place] = event
        return place
    }

    /// Puts an entry at the top of the heap and restores the order.
    private mutating func sink(_ entry: Entry) {
        var parent = 0
        while true {
            var child = 2 * parent + 1
            guard child < heap.count else { break }
            if child + 1 < heap.count, heap[child + 1].isBefore(heap[child]) { child += 1 }
            guard heap[child].isBefore(entry) else { break }
            heap[parent] = heap[child]
            parent = child
        }
        heap[parent] = entry
    }
}
