using System.Globalization;
using System.Text;
using Ordo.Primitives;
using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Traces;

/// <summary>
/// Formats values for a trace. An entry is written as <c>index.term:command</c>. A no-op entry or a log position is
/// written as <c>index.term</c>.
/// </summary>
internal static class TraceFormatter
{
    public static string Format(RaftEntry entry) =>
        entry.Kind == EntryKind.NoOp ? $"{entry.Index}.{entry.Term}"
        : entry.Kind == EntryKind.ConfigurationChange
            ? $"{entry.Index}.{entry.Term}:{Format(Membership.Read(entry.Command.Span))}"
        : $"{entry.Index}.{entry.Term}:{DecodeUtf8(entry.Command)}";

    private static string Format(Membership membership) =>
        $"voters {string.Join(',', membership.Voters)}{(membership.Learners.Count > 0 ? $" learners {string.Join(',', membership.Learners)}" : "")}";

    public static string Format(ReadOnlyMemory<RaftEntry> entries)
    {
        var text = new StringBuilder("[");
        foreach (var entry in entries.Span)
        {
            text.Append(text.Length > 1 ? " " : "").Append(Format(entry));
        }

        return text.Append(']').ToString();
    }

    public static string Format(PersistBatch batch) =>
        $"flushes term {batch.Term} vote {Format(batch.VotedFor)} prev {batch.PrevLogIndex}.{batch.PrevLogTerm} {Format(batch.Entries)}";

    public static string Format(MemberId member) => member.IsNone ? "-" : member.ToString();

    /// <summary>Formats a message. The first word is the message kind, which scripts use in packet filters.</summary>
    public static string Format(RaftMessage message) =>
        message switch
        {
            PreVoteRequest m => $"prevote? t{m.Term} last {m.LastLogIndex}.{m.LastLogTerm}",
            PreVoteReply m => $"prevote t{m.Term} {FormatYesNo(m.Granted)}",
            VoteRequest m =>
                $"vote? t{m.Term} last {m.LastLogIndex}.{m.LastLogTerm}{(m.IsLeadershipTransfer ? " transfer" : "")}",
            VoteReply m => $"vote t{m.Term} {FormatYesNo(m.Granted)}",
            AppendRequest m =>
                $"append t{m.Term} prev {m.PrevLogIndex}.{m.PrevLogTerm} {Format(m.Entries)} commit {m.LeaderCommit}",
            AppendAccepted m => $"accepted t{m.Term} match {m.MatchIndex}",
            AppendRejected m => $"rejected t{m.Term} at {m.RejectedIndex} hint {m.HintIndex}.{m.HintTerm}",
            Heartbeat m => $"heartbeat t{m.Term} round {m.Round} commit {m.LeaderCommit}",
            HeartbeatReply m =>
                $"heartbeat-reply t{m.Term} round {m.Round} received {m.ReceivedIndex} match {m.MatchIndex}",
            CommitNotice m => $"commit t{m.Term} {m.LeaderCommit}",
            ReadIndexRequest m => $"read? t{m.Term} #{m.RequestId}",
            ReadIndexReply m => $"read t{m.Term} #{m.RequestId} at {m.ReadIndex}",
            LogCompacted m => $"compacted t{m.Term} start {m.StartIndex} commit {m.LeaderCommit}",
            TimeoutNow m => $"timeout-now t{m.Term}",
            _ => throw new ArgumentOutOfRangeException(nameof(message), message, "Unknown message type."),
        };

    public static string Format(RaftTestMember member)
    {
        if (!member.IsUp)
        {
            var disk = member.Disk;
            return $"{member.Id} down term {disk.Term} vote {Format(disk.VotedFor)} last {disk.LastIndex} snapshot {disk.SnapshotIndex}";
        }

        var machine = member.RaftMachine;
        var text = new StringBuilder();
        text.Append(
            CultureInfo.InvariantCulture,
            $"{member.Id} {Format(machine.Role)} t{machine.Term} vote {Format(member.Disk.VotedFor)} leader {Format(machine.Leader)}"
        );
        text.Append(CultureInfo.InvariantCulture, $" commit {machine.CommitIndex} flushed {machine.FlushedIndex} log ");
        text.Append(
            CultureInfo.InvariantCulture,
            $"{machine.LastCompactedIndex}.{machine.TermAt(machine.LastCompactedIndex)}|"
        );
        for (var index = machine.LastCompactedIndex + 1; index <= machine.LastIndex; index += 1)
        {
            text.Append(' ').Append(Format(machine.EntryAt(index)));
        }

        return machine.NeededSnapshot is var (min, max) ? $"{text} needs snapshot {min}..{max}" : text.ToString();
    }

    public static string Format(RaftRole role) =>
        role switch
        {
            RaftRole.Follower => "follower",
            RaftRole.PreCandidate => "pre-candidate",
            RaftRole.Candidate => "candidate",
            _ => "leader",
        };

    private static string DecodeUtf8(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    private static string FormatYesNo(bool granted) => granted ? "yes" : "no";
}
