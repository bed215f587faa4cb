using System.Text;
using Ordo.Primitives;

namespace Ordo.Raft.Tests.Cluster;

/// <summary>
/// Models Raft members and the network between them. The caller triggers every event, such as the delivery of a packet,
/// the completion of a flush, a clock tick or a crash.
/// </summary>
internal sealed class RaftTestCluster
{
    private readonly HashSet<(MemberId From, MemberId To)> _cutLinks = [];
    private readonly IStepObserver[] _observers;
    private ulong _nextMemberSeed;

    public RaftTestCluster(IEnumerable<RaftOptions> options, ulong seed, params IStepObserver[] observers)
    {
        _nextMemberSeed = seed;
        _observers = observers;
        Members = [.. options.Select(o => new RaftTestMember(o))];
        foreach (var member in Members)
        {
            member.StartFromDisk(_nextMemberSeed++);
        }
    }

    public IReadOnlyList<RaftTestMember> Members { get; }

    /// <summary>The packets in flight, in the order in which they were sent.</summary>
    public List<Packet> InFlightPackets { get; } = [];

    public RaftTestMember this[MemberId id] => Members[id.Value - 1];

    public bool IsLinkCut(MemberId from, MemberId to) => _cutLinks.Contains((from, to));

    public void CutLink(MemberId from, MemberId to) => _cutLinks.Add((from, to));

    public void HealLinks() => _cutLinks.Clear();

    /// <summary>Delivers a packet, or drops it if its receiver is down.</summary>
    public void DeliverPacket(Packet packet)
    {
        var member = this[packet.To];
        if (member.IsUp)
        {
            member.RaftMachine.Receive(packet.From, packet.Message, member.Now);
            EndStep(member);
        }
    }

    public void TickMember(RaftTestMember member)
    {
        member.RaftMachine.Tick(member.Now);
        EndStep(member);
    }

    public bool TryPropose(RaftTestMember member, MemberId origin, string command)
    {
        var accepted = member.RaftMachine.TryPropose(origin, Encoding.UTF8.GetBytes(command));
        EndStep(member);
        return accepted;
    }

    /// <summary>Proposes a membership change, and returns whether the member accepted it.</summary>
    public bool TryChangeMembership(RaftTestMember member, Membership membership)
    {
        var command = new ByteWriter();
        membership.Write(command);
        var accepted = member.RaftMachine.TryProposeMembershipChange(member.Id, command.WrittenMemory.ToArray());
        EndStep(member);
        return accepted;
    }

    public void RequestReadBarrier(RaftTestMember member, long barrierId)
    {
        foreach (var observer in _observers)
        {
            observer.OnReadBarrierRequested(barrierId);
        }

        member.RaftMachine.RequestReadBarrier(barrierId);
        EndStep(member);
    }

    public bool TryTransferLeadership(RaftTestMember member, MemberId to)
    {
        var accepted = member.RaftMachine.TryTransferLeadership(to, member.Now);
        EndStep(member);
        return accepted;
    }

    public void NotifyPeerDisconnected(RaftTestMember member, MemberId peer)
    {
        member.RaftMachine.OnPeerDisconnected(peer, member.Now);
        EndStep(member);
    }

    public void NotifyPeerConnected(RaftTestMember member, MemberId peer)
    {
        member.RaftMachine.OnPeerConnected(peer);
        EndStep(member);
    }

    /// <summary>Completes the member's pending flush.</summary>
    public void CompleteFlush(RaftTestMember member)
    {
        var batch = member.FlushingBatch ?? throw new InvalidOperationException($"Member {member.Id} is not flushing.");
        member.FlushingBatch = null;
        member.Disk.Persist(batch);
        member.RaftMachine.OnPersisted(batch.PersistId);
        EndStep(member);
    }

    /// <summary>
    /// Saves a received snapshot, and installs it unless the member has already applied the entries in the snapshot.
    /// </summary>
    public bool CompleteSnapshotInstall(RaftTestMember member)
    {
        var snapshot = member.FetchedSnapshot
            ?? throw new InvalidOperationException($"Member {member.Id} has not fetched a snapshot.");
        member.FetchedSnapshot = null;
        member.Disk.SaveSnapshot(snapshot);
        var installed = member.RaftMachine.TryInstallSnapshot(snapshot.Index, snapshot.Term, snapshot.Membership);
        if (installed)
        {
            member.RestoreSnapshot(snapshot);
        }

        EndStep(member);
        return installed;
    }

    /// <summary>Completes the member's oldest read of entries for a follower.</summary>
    public void CompleteRead(RaftTestMember member)
    {
        var read = member.PendingReads.Dequeue();
        if (member.Disk.TryReadEntries(read.First, read.Last) is { } entries)
        {
            member.RaftMachine.OnEntriesRead(read.To, entries);
            EndStep(member);
        }
    }

    /// <summary>
    /// Completes a flush, a read and a snapshot transfer from the leader on each member that waits for one.
    /// </summary>
    /// <returns>Whether there was anything to complete.</returns>
    public bool TryCompleteDiskWork()
    {
        var worked = false;
        foreach (var member in Members.Where(m => m.IsUp))
        {
            if (member.FlushingBatch is not null)
            {
                CompleteFlush(member);
                worked = true;
            }

            if (member.PendingReads.Count > 0)
            {
                CompleteRead(member);
                worked = true;
            }

            var leader = member.RaftMachine.Leader;
            if (!leader.IsNone && !IsLinkCut(leader, member.Id) && member.TryFetchSnapshot(this[leader]))
            {
                CompleteSnapshotInstall(member);
                worked = true;
            }
        }

        return worked;
    }

    public void SetHasFreeSpace(RaftTestMember member, bool hasFreeSpace)
    {
        member.RaftMachine.OnFreeSpaceChanged(hasFreeSpace, member.Now);
        EndStep(member);
    }

    /// <summary>Saves a snapshot of the applied state, and compacts the log in memory and on disk.</summary>
    public void SnapshotAndCompactLog(RaftTestMember member, int retainEntries)
    {
        if (
            member.AppliedIndex > member.Disk.SnapshotIndex
            && member.RaftMachine.TermAt(member.AppliedIndex) is { } term
        )
        {
            member.Disk.SaveSnapshot(member.CreateSnapshot(term));
        }

        member.RaftMachine.CompactLog(member.Disk.SnapshotIndex - retainEntries);
        member.Disk.CompactTo(member.Disk.SnapshotIndex - retainEntries);
        EndStep(member);
    }

    /// <summary>Crashes a member. A pending flush is either lost, or reaches the disk without being reported.</summary>
    public void CrashMember(RaftTestMember member, bool flushSurvives)
    {
        if (flushSurvives && member.FlushingBatch is { } batch)
        {
            member.Disk.Persist(batch);
        }

        member.Stop();
    }

    public void RestartMember(RaftTestMember member)
    {
        member.StartFromDisk(_nextMemberSeed++);
        foreach (var observer in _observers)
        {
            observer.OnMemberRestarted(member);
        }

        EndStep(member);
    }

    private void EndStep(RaftTestMember member)
    {
        var effects = member.RaftMachine.EndStep(diskIdle: member.FlushingBatch is null);
        foreach (var observer in _observers)
        {
            observer.OnStepEnded(this, member, effects);
        }

        foreach (var (to, message) in effects.MessagesToSend)
        {
            if (!IsLinkCut(member.Id, to))
            {
                InFlightPackets.Add(new Packet(member.Id, to, (RaftMessage)message));
            }
        }

        foreach (var entry in effects.CommittedEntries)
        {
            member.ApplyEntry(entry);
        }

        member.FlushingBatch ??= effects.BatchToPersist;
        effects.EntriesToRead.ForEach(member.PendingReads.Enqueue);
        member.RaftMachine.ClearEffects();
    }
}
