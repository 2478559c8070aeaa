import AviaryJute
import AviaryRecords
import Quorum
import ServerCore
import Storage

// Passes events to the replicas and performs their effects.

extension EnsembleSimulation {
    /// Starts a server with the content of its file system.
    func start(_ host: Int) {
        let server = servers[host]
        guard server.replica == nil, !server.isRetired else { return }
        // An operator has freed space on a full disk.
        server.fileSystem.capacity = nil
        if let powerGoesAt, !isCalm, random.chance(1, in: 2) {
            server.fileSystem.losePower(at: powerGoesAt)
        }
        do throws(StorageError) {
            // The server owns its files. A closure with a strong reference to the server would be a
            // cycle.
            server.fileSystem.activity = .starting
            try server.files.start(newest: newestMembership) { [weak self] level, text in
                self?.trace { "\(host + 1) \(text)" }
                if level == .error { self?.servers[host].forgetsMembers = true }
            }
            // A joining server has learned its configuration from others; its files do not contain
            // it.
            if server.files.committed.version == 0 || server.forgetsMembers {
                server.newestInForce = server.files.committed.version
                server.forgetsMembers = false
            }
            let disk = try SimulatedReplicaDisk(
                server.fileSystem, server: server.id, durable: server.durable,
                isNew: !server.hasLostData, preallocationMax: preallocationMax,
                checker: slips == nil ? storageChecker : nil, isNotingZxids: losesFiles)
            if let file = disk.checked.undurable {
                return fail("S18: \(server.id) starts from \(file), which is not durable")
            }
            disk.slips = slips
            server.membership = server.files.committed
            server.proposed = server.files.proposed
            let replica = Replica(
                settings: settings(of: server), disk: disk, seed: random.next(), now: moment(host))
            server.life += 1
            server.disk = disk
            server.replica = replica
            (server.download, server.effects) = (nil, [])
            trace { "\(server.id) starts" }
            network.listen(host: host, port: EnsembleSimulation.electionPort, true)
            network.listen(host: host, port: EnsembleSimulation.clientPort, true)
            replica.start(moment(host))
            replica.takePart(in: trial)
            // Apache ZooKeeper does that, and writes no marks.
            let takesSnapshot =
                snapshotsAtStart && slips?.hasMarks != true && random.chance(1, in: 2)
                || server.takesSnapshotAtStart
            server.takesSnapshotAtStart = false
            if takesSnapshot, replica.currentRole != .failed, !disk.lacksHistory {
                disk.takeSnapshot(replica.databaseImage)
            }
            perform(host)
        } catch {
            guard server.fileSystem.isPowerless || server.mayEnd else {
                return fail("server \(server.id) does not start: \(error)")
            }
            server.mayEnd = false
            endProcess(on: server.fileSystem, mayKeepPower: true)
            queue.schedule(.start(host: host), at: now + 100_000)
        }
    }

    /// Cuts the power of a disk, or else leaves the page cache to the next process, as systemd does.
    private func endProcess(on disk: SimulatedFileSystem, mayKeepPower: Bool) {
        let seed = random.next()
        guard mayKeepPower, !disk.isPowerless, seed % 4 > 0 else { return disk.crash(seed: seed) }
        count("restart with page cache")
        disk.cancelFault()
    }

    /// Crashes a server, with a power failure of its disk.
    func crash(_ host: Int) { crash(host, hasEndedItself: false) }

    private func crash(_ host: Int, hasEndedItself: Bool) {
        guard servers[host].replica != nil else { return }
        trace { "\(servers[host].id) crashes" }
        count("crash")
        servers[host].stop()
        echo.forget(host)
        endProcess(on: servers[host].fileSystem, mayKeepPower: hasEndedItself)
        network.crash(host: host, silently: random.chance(1, in: 5), now: now)
        queue.schedule(.start(host: host), at: now + random.number(1000...1_500_000))
    }

    func deliverToServer(
        _ event: SimulatedNetwork.Event, at end: SimulatedNetwork.End, to host: Int
    ) {
        let server = servers[host]
        guard let replica = server.replica else { return }
        let time = moment(host)
        if case .accepted(let port) = event {
            accepted(end, port: port, host)
        } else if let id = server.clients[end] {
            receivedFromClient(event, id, host)
            perform(host)
            checkAdmission(id, end, host)
            return
        } else if let link = server.links[end] {
            trace { "\(server.id) link \(link): \(event.name)" }
            switch (event, server.quorumLinks.contains(link)) {
            case (.accepted, _): break
            case (.dialed, true): replica.quorumDialed(link, time)
            case (.dialed, false): replica.electionDialed(link, time)
            case (.dialFailed, let isQuorum):
                server.disconnect(link)
                if isQuorum {
                    replica.quorumDialFailed(link, time)
                } else {
                    replica.electionDialFailed(link, time)
                }
            case (.received(let bytes), true):
                let bytes = sickness?.deliver(bytes, to: host) ?? bytes
                replica.quorumReceived(link, bytes.rawSpan, time)
            case (.received(let bytes), false):
                replica.electionReceived(link, bytes.rawSpan, time)
            case (.closed, let isQuorum):
                server.disconnect(link)
                if isQuorum {
                    replica.quorumClosed(link, time)
                } else {
                    replica.electionClosed(link, time)
                }
            }
        }
        perform(host)
    }

    private func accepted(_ end: SimulatedNetwork.End, port: Int, _ host: Int) {
        let server = servers[host]
        guard let replica = server.replica else { return }
        let time = moment(host)
        if port == EnsembleSimulation.clientPort {
            server.lastConnection += 1
            let id = ConnectionID(server.lastConnection)
            guard replica.clientConnected(id, address: [10, 0, 0, 1], port: 1, time) else {
                network.close(end, now: now)
                return
            }
            server.clientEnds[id] = end
            server.clients[end] = id
            server.unread[id] = []
            return
        }
        let link = replica.newLink()
        let isQuorum = port != EnsembleSimulation.electionPort
        server.connect(link, end, isQuorum: isQuorum)
        if isQuorum {
            replica.quorumAccepted(link, time)
        } else {
            replica.electionAccepted(link, time)
        }
    }

    func receivedFromClient(
        _ event: SimulatedNetwork.Event, _ id: ConnectionID, _ host: Int
    ) {
        switch event {
        case .received(let bytes):
            servers[host].unread[id]? += bytes
            feed(id, host)
            if servers[host].paused.contains(id) {
                servers[host].replica?.clientHeard(id, moment(host))
            }
        case .closed:
            servers[host].disconnect(id)
            servers[host].replica?.clientClosed(id, moment(host))
        case .accepted, .dialed, .dialFailed: break
        }
    }

    private func feed(_ id: ConnectionID, _ host: Int) {
        let server = servers[host]
        guard let bytes = server.unread[id], !bytes.isEmpty, !server.paused.contains(id) else {
            return
        }
        let consumed =
            server.replica?.clientReceived(id, bytes.rawSpan, moment(host)) ?? bytes.count
        server.unread[id]?.removeFirst(consumed)
        // The replica stops reading when it has too many replies to send, so send them first.
        if consumed > 0, consumed < bytes.count, server.replica?.hasEffects == true {
            perform(host)
            feed(id, host)
        }
    }

    // MARK: Effects of replicas

    /// Performs the effects of a replica until there are no more.
    func perform(_ host: Int) {
        let server = servers[host]
        checkLoss(server)
        while let replica = server.replica, replica.hasEffects {
            replica.drainOutput { id, bytes in
                if let end = server.clientEnds[id] {
                    network.send(end, Array(copying: bytes), now: now)
                    if end.opposite == lastHandshake, !isCalm { server.doom = 0 }
                }
            }
            server.effects += replica.takeEffects()
            while let effect = server.effects.popFirst() {
                if let doom = server.doom {
                    if doom == 0 { return crash(host) }
                    server.doom = doom - 1
                }
                perform(effect, host)
                if server.replica == nil || failure != nil { return }
            }
        }
        guard let replica = server.replica, let disk = server.disk else { return }
        look(at: replica, host)
        // The disk works again, so the server has no reason to end any more.
        if server.mayEnd, !server.fileSystem.mayFail { server.mayEnd = false }
        continueDownload(replica, host)
        if disk.takeUnreportedChunks() > 0 {
            replica.snapshotChunkWritten(moment(host))
            perform(host)
            return
        }
        beginSync(host)
        let turn = replica.wantsTurn ? now + 300 : nil
        let deadline = replica.nextDeadline.map { max(server.clock.time(of: $0), now) }
        guard let time = [turn, deadline].compactMap(\.self).min() else { return }
        if let timer = server.timer, timer <= time { return }
        server.timer = time
        queue.schedule(.deadline(host: host, life: server.life), at: time)
    }

    /// Lets a replica do what is due, and gives its delayed clients a turn.
    func hitDeadline(_ host: Int) {
        let server = servers[host]
        // A timer that an earlier one has replaced fires too. In long runs, those would pile up.
        if sickness != nil, server.timer ?? now > now { return }
        server.timer = nil
        server.replica?.hitDeadline(moment(host))
        server.replica?.beginTurn()
        perform(host)
        while failure == nil, server.replica?.resumeNext(moment(host)) == true {
            count("client delayed")
            perform(host)
        }
    }

    /// Makes a small slice of a snapshot for an administrator, so that much happens until its end.
    private func continueDownload(_ replica: Replica, _ host: Int) {
        guard let download = servers[host].download else { return }
        do throws(SnapshotRefusal) {
            guard try replica.advance(download, sliceBytes: 100, moment(host)) != nil else {
                return
            }
            count("snapshot")
        } catch {
            count("snapshot broken off")
        }
        servers[host].download = nil
    }

    private func perform(_ effect: ReplicaEffect, _ host: Int) {
        let server = servers[host]
        switch effect {
        case .closeClient(let id), .resetClient(let id):
            if let end = server.clientEnds[id] { network.close(end, now: now) }
            server.disconnect(id)
        case .pauseReading(let id): server.paused.insert(id)
        case .resumeReading(let id):
            server.paused.remove(id)
            feed(id, host)
        case .electionDial(let link, _, let endpoint):
            dial(host, link, endpoint, port: EnsembleSimulation.electionPort)
        case .quorumDial(let link, _, let endpoint):
            let isLeader = endpoint.port != UInt16(EnsembleSimulation.observersPort)
            count(isLeader ? "leader dialed" : "observer master dialed")
            dial(
                host, link, endpoint,
                port: isLeader
                    ? EnsembleSimulation.quorumPort : EnsembleSimulation.observersPort)
        case .electionSend(let link, let bytes):
            trace { "\(server.id) sends \(QuorumTranscript.describeVotes(bytes)) on link \(link)" }
            guard let end = server.ends[link] else { return }
            let to = network.host(at: end.opposite)
            for frame in echo.frames(bytes, on: end, from: host, to: to) {
                network.send(end, frame, now: now)
            }
        case .quorumSend(let link, let bytes):
            guard let end = server.ends[link] else { return }
            trace { "\(server.id) sends \(QuorumTranscript.describe(bytes)) on link \(link)" }
            check(bytes, end, host)
            if let word = lastWord, QuorumTranscript.holds(word.kind, bytes) {
                count("broken off")
                lastWord = nil
                server.doom = word.effects
            }
            if latecomer != nil { greet(bytes, end, from: host) }
            network.send(end, bytes, now: now)
        case .electionClose(let link), .quorumClose(let link):
            if let end = server.ends[link] { network.close(end, now: now) }
            server.disconnect(link)
        case .quorumListen(let isOn):
            network.listen(host: host, port: EnsembleSimulation.quorumPort, isOn)
        case .observersListen(let isOn):
            network.listen(host: host, port: EnsembleSimulation.observersPort, isOn)
        case .readLog(let link, let start, let end, let bytesMax):
            server.disk?.readings[link] = .init(after: start, through: end, bytesMax: bytesMax)
            scheduleLogRead(host, link)
        case .readMoreLog(let link): scheduleLogRead(host, link)
        case .stopReadingLog(let link): server.disk?.readings[link] = nil
        case .membershipProposed(let membership):
            server.fileSystem.activity = .reconfiguring
            server.files.proposed(membership)
            server.fileSystem.activity = nil
            server.proposed = membership
        case .membershipCommitted(let membership):
            server.fileSystem.activity = .reconfiguring
            server.forgetsMembers = false
            do throws(StorageError) {
                try server.files.committed(membership)
            } catch {
                server.replica?.diskFailed(error, moment(host))
            }
            server.fileSystem.activity = nil
            noteInForce(membership, host)
        case .recordClient, .answered, .export, .checkKerberosToken, .awaitRoom: break
        case .log(let level, let text): logged(level, text, host)
        case .fatal(let code, let reason): endedItself(host, code, reason)
        }
    }

    private func endedItself(_ host: Int, _ code: Int32, _ reason: String) {
        let server = servers[host]
        // The power of the disk can fail at any change, which is not the fault of the server.
        let isOfDisk = code == StorageError.exitCode
        if server.fileSystem.isPowerless || isOfDisk && server.mayEnd {
            crash(host, hasEndedItself: true)
        } else if isOfDisk && server.isDecaying {
            replaceDisk(host)
        } else {
            fail("server \(server.id) ends itself: \(reason)")
        }
    }

    private func dial(_ host: Int, _ link: LinkID, _ endpoint: Endpoint, port: Int) {
        trace {
            "\(servers[host].id) dials \(endpoint), link \(link)"
        }
        let end = network.dial(
            from: host, to: EnsembleSimulation.index(of: endpoint.host),
            port: port, now: now)
        servers[host].connect(
            link, end, isQuorum: port != EnsembleSimulation.electionPort)
    }

    private func beginSync(_ host: Int) {
        let server = servers[host]
        guard let disk = server.disk, !server.isSyncing, disk.queuedCount > 0 else { return }
        (server.isSyncing, server.syncEnd) = (true, now + random.number(server.syncTime))
        queue.schedule(
            .synced(host: host, life: server.life, count: disk.queuedCount),
            at: server.syncEnd)
    }

    func synced(_ host: Int, _ life: Int, _ count: Int) {
        let server = servers[host]
        guard server.life == life, let disk = server.disk else { return }
        server.isSyncing = false
        do throws(StorageError) {
            if let zxid = try disk.sync(count) {
                server.replica?.logged(through: zxid, moment(host))
                // Answer the waiting clients before the log file is extended.
                perform(host)
            }
            guard server.replica != nil else { return }
            try disk.prepareAhead()
        } catch {
            server.replica?.diskFailed(error, moment(host))
        }
        perform(host)
    }
}
