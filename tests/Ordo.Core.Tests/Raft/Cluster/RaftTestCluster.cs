using System.Text;
using Ordo.Primitives;

namespace Ordo.Raft.Tests.Cluster;

/// <summary>
/// Models Raft members and the network between them. The caller triggers every event, such as the delivery of a packet,
/// the completion of a flush, a clock tick or a crash.
/// </summary>
internal sealed class RaftTestCluster
{
    // The number of bytes in each read from a snapshot. It is a multiple of every snapshot chunk size in the test
    // scripts.
    private const int SnapshotPartBytes = 12;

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

    /// <summary>
    /// Whether snapshot reads and writes wait for <see cref="RunSnapshotJobs"/> instead of running immediately.
    /// </summary>
    public bool DeferSnapshotJobs { get; init; }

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
        var snapshot = member.PendingSnapshotInstalls.Dequeue();
        member.Disk.SaveSnapshot(snapshot);
        var installed = member.RaftMachine.TryInstallSnapshot(
            snapshot.Index,
            snapshot.Term,
            RaftTestMember.ReadSnapshotMembership(snapshot)
        );
        if (installed)
        {
            member.RestoreSnapshot(snapshot);
        }

        EndStep(member);
        return installed;
    }

    /// <summary>Reports that a received snapshot could not be saved because the disk is full.</summary>
    public void FailSnapshotInstall(RaftTestMember member)
    {
        var snapshot = member.PendingSnapshotInstalls.Dequeue();
        member.RaftMachine.OnIncomingSnapshotWriteFailed(snapshot.Index, member.Now);
        EndStep(member);
    }

    /// <summary>Runs up to <paramref name="maxJobs"/> pending reads and writes of snapshot parts.</summary>
    public void RunSnapshotJobs(RaftTestMember member, int maxJobs = int.MaxValue)
    {
        for (; maxJobs > 0 && member.PendingSnapshotIoJobs.TryDequeue(out var job); maxJobs--)
        {
            job();
            EndStep(member);
        }
    }

    public void SetHasFreeSpace(RaftTestMember member, bool hasFreeSpace)
    {
        member.RaftMachine.OnFreeSpaceChanged(hasFreeSpace, member.Now);
        EndStep(member);
    }

    /// <summary>Opens the member's snapshot for a transfer. Does nothing if the member has no snapshot.</summary>
    public void OpenSnapshotForSending(RaftTestMember member)
    {
        if (member.Disk.Snapshot is { } snapshot)
        {
            member.ShouldOpenSnapshot = false;
            member.SnapshotOpenForSending = snapshot;
            member.RaftMachine.OnOutgoingSnapshotOpened(snapshot.GetPart(0, 0));
            EndStep(member);
        }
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

        member.RaftMachine.CompactLog(member.Disk.SnapshotIndex, retainEntries, retainBytes: long.MaxValue);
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
        foreach (var (to, offset) in effects.SnapshotPartsToRead)
        {
            var part = member.SnapshotOpenForSending!.GetPart(
                offset,
                Math.Min(SnapshotPartBytes, member.SnapshotOpenForSending.Bytes.Length - (int)offset)
            );
            member.PendingSnapshotIoJobs.Enqueue(() => member.RaftMachine.OnSnapshotPartRead(to, part));
        }

        foreach (var part in effects.ReceivedSnapshotParts)
        {
            member.PendingSnapshotIoJobs.Enqueue(() =>
            {
                member.ReceiveSnapshotPart(part);
                member.RaftMachine.OnSnapshotPartWritten(part.Index, part.EndOffset);
            });
        }

        member.SnapshotOpenForSending = effects.ShouldCloseOutgoingSnapshot ? null : member.SnapshotOpenForSending;
        member.ShouldOpenSnapshot |= effects.ShouldOpenOutgoingSnapshot;
        member.RaftMachine.ClearEffects();
        if (!DeferSnapshotJobs)
        {
            RunSnapshotJobs(member);
        }
    }
}
