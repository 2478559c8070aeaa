import AviaryRecords

// A follower that serves observers in place of the leader.

extension Learner {
    /// Begins to serve observers, if the settings name a port for them.
    mutating func serveObservers(_ epoch: Epoch, _ context: inout PeerContext) {
        guard !isObserver, context.settings.observerMasterPort != nil else { return }
        observers = ObserverMaster(epoch, &context)
    }

    /// Handles a connection to the port for observers.
    mutating func accepted(_ link: LinkID, _ context: inout PeerContext) {
        if observers == nil {
            context.effects.add(.quorumClose(link))
        } else {
            observers?.accepted(link, &context)
        }
    }

    /// Handles the bytes of an observer, and passes its requests on to the leader.
    mutating func receivedFromObserver(
        _ link: LinkID, _ bytes: RawSpan, _ context: inout PeerContext
    ) {
        observers?.receivedPackets(link, bytes, &context)
        for (link, request) in observers?.takeRequests() ?? [] {
            switch request {
            case .request(let request): forward(request, for: link, &context)
            case .revalidation(let session, let timeout):
                revalidate(session, timeout: timeout, for: link, &context)
            case .touches(let touches):
                for touch in touches { self.touch(touch.session, timeout: touch.timeout) }
                // The observer's leases need its touches to reach the leader before its later packets.
                if !touches.isEmpty { reportTouches(&context) }
            }
        }
    }
}
