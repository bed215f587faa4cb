using System.Buffers;
using System.Text;
using System.Text.Json;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Simulation;
using Ordo.StateMachine;

namespace Ordo.Lab;

/// <summary>
/// Records a simulation for the lab's web page. The recording contains periodic samples of each member's state, all
/// messages between members, and the responses to clients.
/// </summary>
internal sealed class ExperimentRecorder
{
    private static readonly TimeSpan FrameInterval = TimeSpan.FromMilliseconds(20);
    private static readonly string[] DisplayedSequenceNames = ["orders", "invoices"];

    private readonly ArrayBufferWriter<byte> _jsonBuffer = new();
    private readonly List<(NetworkLink Link, string Kind, Instant Time, Instant? ArrivesAt)> _unreportedPeerMessages =
    [];
    private readonly List<(MemberId Member, string Text, Instant Time)> _unreportedClientResponses = [];

    public ExperimentRecorder(LabExperiment experiment)
    {
        Experiment = experiment;
        var observer = experiment.World.Observer;
        observer.PeerMessageSent = (link, message, arrivesAt) =>
            _unreportedPeerMessages.Add((link, GetMessageKind(message), experiment.World.EventQueue.Now, arrivesAt));
        observer.CommandAttemptEnded = (attempt, outcome, result) =>
        {
            if (FormatResponse(attempt.Command, outcome, result) is { } text)
            {
                _unreportedClientResponses.Add((attempt.TargetHost.MemberId, text, experiment.World.EventQueue.Now));
            }
        };
    }

    public LabExperiment Experiment { get; }

    public void RunWithoutRecording(Instant time)
    {
        Experiment.RunUntil(time);
        _unreportedPeerMessages.Clear();
        _unreportedClientResponses.Clear();
    }

    /// <summary>
    /// Advances the simulation to the time <paramref name="until"/>, and returns the recording as JSON.
    /// </summary>
    public string RunUntilAndReturnJson(Instant until)
    {
        var world = Experiment.World;
        _jsonBuffer.ResetWrittenCount();
        using var json = new Utf8JsonWriter(_jsonBuffer);
        json.WriteStartObject();
        json.WriteStartArray("frames");
        do
        {
            var next = world.EventQueue.Now + FrameInterval;
            Experiment.RunUntil(next < until ? next : until);
            WriteFrame(json);
        } while (world.EventQueue.Now < until && Experiment.Violation is null);
        json.WriteEndArray();
        WriteAndClearPeerMessages(json);
        WriteAndClearClientResponses(json);
        if (Experiment.Violation is { } violation)
        {
            json.WriteStartObject("violation");
            json.WriteString("checker", violation.CheckerName);
            json.WriteString("message", violation.Message);
            json.WriteEndObject();
        }

        json.WriteEndObject();
        json.Flush();
        return Encoding.UTF8.GetString(_jsonBuffer.WrittenSpan);
    }

    private void WriteFrame(Utf8JsonWriter json)
    {
        var world = Experiment.World;
        json.WriteStartObject();
        json.WriteNumber("at", world.EventQueue.Now.Microseconds);
        json.WriteStartArray("members");
        OrdoState? newest = null;
        foreach (var host in world.Hosts)
        {
            var member = host.ProcessWithStartedMember?.Member;
            newest =
                member is not null && (newest is null || member.State.Position > newest.Position)
                    ? member.State
                    : newest;
            WriteMemberState(json, host, member);
        }

        json.WriteEndArray();
        json.WriteStartObject("last");
        foreach (var name in DisplayedSequenceNames)
        {
            if (newest is not null && newest.Sequences.TryGet(name, out var sequence))
            {
                json.WriteNumber(name, sequence.LastId);
            }
        }

        json.WriteEndObject();
        json.WriteEndObject();
    }

    private static void WriteMemberState(Utf8JsonWriter json, SimulatedHost host, Member? member)
    {
        json.WriteStartObject();
        json.WriteString(
            "status",
            host.Process is null ? "down"
                : host.Process.IsPaused ? "frozen"
                : member is null ? "starting"
                : FormatRole(member.Raft.Role)
        );
        json.WriteString(
            "disk",
            host.IsDiskHung ? "hangs"
                : host.DiskLatencyFactor > 1 ? "slow"
                : host.Disk.CapacityBytes < long.MaxValue ? "full"
                : host.DiskCopyFromLastRealFlush is not null ? "lies"
                : host.HasSwappedDataDirectory ? "lied"
                : ""
        );
        json.WriteBoolean("clock", host.Clock.WallClockOffsetMs == 0);
        if (member is not null)
        {
            json.WriteNumber("term", member.Raft.Term.Value);
            json.WriteNumber("last", member.Raft.LastIndex.Value);
            json.WriteNumber("flushed", member.Raft.FlushedIndex.Value);
            json.WriteNumber("commit", member.Raft.CommitIndex.Value);
            json.WriteNumber("applied", member.AppliedIndex.Value);
            json.WriteNumber("position", member.State.Position);
            json.WriteString("hash", member.State.Hash.ToString());
        }

        json.WriteEndObject();
    }

    private void WriteAndClearPeerMessages(Utf8JsonWriter json)
    {
        json.WriteStartArray("messages");
        foreach (var (link, kind, time, arrivesAt) in _unreportedPeerMessages)
        {
            json.WriteStartArray();
            json.WriteNumberValue(link.SourceMemberId.Value);
            json.WriteNumberValue(link.TargetMemberId.Value);
            json.WriteStringValue(kind);
            json.WriteNumberValue(time.Microseconds);
            json.WriteNumberValue(arrivesAt?.Microseconds ?? 0);
            json.WriteEndArray();
        }

        json.WriteEndArray();
        _unreportedPeerMessages.Clear();
    }

    private void WriteAndClearClientResponses(Utf8JsonWriter json)
    {
        json.WriteStartArray("responses");
        foreach (var (member, text, time) in _unreportedClientResponses)
        {
            json.WriteStartArray();
            json.WriteNumberValue(time.Microseconds);
            json.WriteNumberValue(member.Value);
            json.WriteStringValue(text);
            json.WriteEndArray();
        }

        json.WriteEndArray();
        _unreportedClientResponses.Clear();
    }

    private static string FormatRole(RaftRole role) =>
        role switch
        {
            RaftRole.Leader => "leader",
            RaftRole.Follower => "follower",
            _ => "candidate",
        };

    private static string GetMessageKind(PeerMessage message) =>
        message switch
        {
            AppendRequest => "entries",
            AppendAccepted or AppendRejected => "ack",
            PreVoteRequest or VoteRequest or TimeoutNow => "vote",
            PreVoteReply or VoteReply => "voted",
            ForwardedCommands or ForwardRejected => "command",
            SnapshotRequest or SnapshotReply => "snapshot",
            _ => "heartbeat",
        };

    private static string? FormatResponse(Command command, AttemptOutcome outcome, in CommandResult result)
    {
        var summary = command switch
        {
            NextIdsCommand next
                when outcome == AttemptOutcome.Completed
                    && result is { Status: CommandStatus.Ok, Payload: IssuedIds ids } => ids.FirstId == ids.LastId
                ? $"{next.Name} {ids.FirstId}"
                : $"{next.Name} {ids.FirstId}–{ids.LastId}",
            NextIdsCommand next => outcome == AttemptOutcome.Completed ? $"{next.Name}: rejected" : next.Name,
            PublishCommand publish => $"{publish.TopicName}: a message",
            _ => null,
        };
        return summary is null ? null
            : outcome == AttemptOutcome.Unavailable ? $"{summary}: unavailable, safe to retry"
            : outcome == AttemptOutcome.Unknown ? $"{summary}: outcome unknown"
            : result.IsReplayed ? $"{summary} (retry, same result)"
            : summary;
    }
}
