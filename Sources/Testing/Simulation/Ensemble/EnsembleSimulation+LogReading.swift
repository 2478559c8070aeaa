import AviaryRecords
import Quorum
import ServerCore
import Storage

// Simulates the thread that reads the log for learners. It returns one part after some time, and
// the next part when the leader asks for it.

extension EnsembleSimulation {
    func scheduleLogRead(_ host: Int, _ link: LinkID) {
        let isSlow = sickness == nil && random.chance(1, in: 20)
        let time = now + random.number(isSlow ? 10_000...400_000 : 50...5000)
        queue.schedule(.logRead(host: host, life: servers[host].life, link), at: time)
    }

    func logRead(_ host: Int, _ life: Int, _ link: LinkID) {
        let server = servers[host]
        guard server.life == life, let disk = server.disk, let reading = disk.readings[link]
        else { return }
        do throws(LogRange.Refusal) {
            let (entries, isLast) = try disk.read(reading, bytesMax: 1000)
            count(isLast ? "log read to its end" : "log read in part")
            if isLast { disk.readings[link] = nil }
            server.replica?.logRead(link, entries, isLast: isLast, moment(host))
        } catch {
            count("log not read")
            disk.readings[link] = nil
            server.replica?.logReadFailed(link, error, moment(host))
        }
        perform(host)
    }
}
