/// Elements that are collected and taken again and again, in two arrays that take turns.
///
/// It allocates nothing if the taker has let go of the last array before it takes the next one.
@usableFromInline
package struct Batch<Element> {
    @usableFromInline var filling: [Element] = []
    @usableFromInline var taken: [Element] = []

    package init() {}

    @inlinable package var isEmpty: Bool { filling.isEmpty }

    @inlinable package mutating func append(_ element: consuming Element) {
        filling.append(element)
    }

    /// Returns the elements; they stay in memory until the next call.
    @inlinable package mutating func take() -> [Element] {
        if !taken.isEmpty { taken.removeAll(keepingCapacity: taken.capacity <= 1024) }
        guard !filling.isEmpty else { return [] }
        swap(&filling, &taken)
        return taken
    }
}
