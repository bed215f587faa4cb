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
/// Writes down what is to be seen of an experiment: how members stand every few milliseconds, and all messages and
/// answers.
/// </summary>
internal sealed class Recorder
{
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(20);
    private static readonly string[] Shown = ["orders", "invoices"];

    private readonly ArrayBufferWriter<byte> _bytes = new();
    private readonly List<(Link Link, string Kind, Instant At, Instant? Arrives)> _messages = [];
    private readonly List<(MemberId Member, string Text, Instant At)> _answers = [];

    public Recorder(Experiment experiment)
    {
        Experiment = experiment;
        var watch = experiment.World.Watch;
        watch.OnSent = (link, message, arrives) =>
            _messages.Add((link, KindOf(message), experiment.World.Events.Now, arrives));
        watch.OnEnded = (attempt, ending, result) =>
        {
            if (TextOf(attempt.Command, ending, result) is { } text)
            {
                _answers.Add((attempt.Target.Id, text, experiment.World.Events.Now));
            }
        };
    }

    public Experiment Experiment { get; }

    /// <summary>Lets the world go on up to an instant, and writes nothing down.</summary>
    public void Return(Instant at)
    {
        Experiment.RunUntil(at);
        _messages.Clear();
        _answers.Clear();
    }

    /// <summary>Lets the world go on up to an instant.</summary>
    public string RunUntil(Instant until)
    {
        var world = Experiment.World;
        _bytes.ResetWrittenCount();
        using var json = new Utf8JsonWriter(_bytes);
        json.WriteStartObject();
        json.WriteStartArray("frames");
        do
        {
            var next = world.Events.Now + Between;
            Experiment.RunUntil(next < until ? next : until);
            WriteFrame(json);
        } while (world.Events.Now < until && Experiment.Broken is null);
        json.WriteEndArray();
        WriteMessages(json);
        WriteAnswers(json);
        if (Experiment.Broken is { } broken)
        {
            json.WriteStartObject("broken");
            json.WriteString("checker", broken.Checker);
            json.WriteString("message", broken.Message);
            json.WriteEndObject();
        }

        json.WriteEndObject();
        json.Flush();
        return Encoding.UTF8.GetString(_bytes.WrittenSpan);
    }

    private void WriteFrame(Utf8JsonWriter json)
    {
        var world = Experiment.World;
        json.WriteStartObject();
        json.WriteNumber("at", world.Events.Now.Microseconds);
        json.WriteStartArray("members");
        OrdoState? newest = null;
        foreach (var host in world.Hosts)
        {
            var member = host.Serving?.Member;
            newest =
                member is not null && (newest is null || member.State.Position > newest.Position)
                    ? member.State
                    : newest;
            WriteMember(json, host, member);
        }

        json.WriteEndArray();
        json.WriteStartObject("last");
        foreach (var name in Shown)
        {
            if (newest is not null && newest.Sequences.TryGet(name, out var sequence))
            {
                json.WriteNumber(name, sequence.Last);
            }
        }

        json.WriteEndObject();
        json.WriteEndObject();
    }

    private static void WriteMember(Utf8JsonWriter json, Host host, Member? member)
    {
        json.WriteStartObject();
        json.WriteString(
            "is",
            host.Process is null ? "down"
                : host.Process.IsPaused ? "frozen"
                : member is null ? "starting"
                : RoleOf(member.Order.Role)
        );
        json.WriteString(
            "disk",
            host.DiskHangs ? "hangs"
                : host.DiskSlowness > 1 ? "slow"
                : host.Disk.CapacityBytes < long.MaxValue ? "full"
                : host.KeptByLyingDisk is not null ? "lies"
                : host.HasForeignDirectory ? "lied"
                : ""
        );
        json.WriteBoolean("clock", host.Clock.WallOffsetMs == 0);
        if (member is not null)
        {
            json.WriteNumber("term", member.Order.Term.Value);
            json.WriteNumber("last", member.Order.LastIndex.Value);
            json.WriteNumber("flushed", member.Order.FlushedIndex.Value);
            json.WriteNumber("commit", member.Order.CommitIndex.Value);
            json.WriteNumber("applied", member.AppliedIndex.Value);
            json.WriteNumber("position", member.State.Position);
            json.WriteString("hash", member.State.Hash.ToString());
        }

        json.WriteEndObject();
    }

    private void WriteMessages(Utf8JsonWriter json)
    {
        json.WriteStartArray("messages");
        foreach (var (link, kind, at, arrives) in _messages)
        {
            json.WriteStartArray();
            json.WriteNumberValue(link.From.Value);
            json.WriteNumberValue(link.To.Value);
            json.WriteStringValue(kind);
            json.WriteNumberValue(at.Microseconds);
            json.WriteNumberValue(arrives?.Microseconds ?? 0);
            json.WriteEndArray();
        }

        json.WriteEndArray();
        _messages.Clear();
    }

    private void WriteAnswers(Utf8JsonWriter json)
    {
        json.WriteStartArray("answers");
        foreach (var (member, text, at) in _answers)
        {
            json.WriteStartArray();
            json.WriteNumberValue(at.Microseconds);
            json.WriteNumberValue(member.Value);
            json.WriteStringValue(text);
            json.WriteEndArray();
        }

        json.WriteEndArray();
        _answers.Clear();
    }

    private static string RoleOf(RaftRole role) =>
        role switch
        {
            RaftRole.Leader => "leader",
            RaftRole.Follower => "follower",
            _ => "candidate",
        };

    private static string KindOf(PeerMessage message) =>
        message switch
        {
            AppendRequest => "entries",
            AppendAccepted or AppendRejected => "stored",
            PreVoteRequest or VoteRequest or TimeoutNow => "vote",
            PreVoteReply or VoteReply => "voted",
            ForwardedCommands or ForwardRefused => "command",
            SnapshotChunk or SnapshotProgress => "snapshot",
            _ => "beat",
        };

    private static string? TextOf(Command command, Ending ending, in CommandResult result)
    {
        var what = command switch
        {
            NextCommand next when ending == Ending.Answered && result.Status == CommandStatus.Ok => result.First
            == result.Last
                ? $"{next.Name} {result.First}"
                : $"{next.Name} {result.First}–{result.Last}",
            NextCommand next => ending == Ending.Answered ? $"{next.Name}: refused" : next.Name,
            PublishCommand publish => $"{publish.Topic}: a message",
            _ => null,
        };
        return what is null ? null
            : ending == Ending.NotDone ? $"{what}: not done, to be tried again"
            : ending == Ending.Unknown ? $"{what}: no answer in time"
            : result.Repeated ? $"{what} (asked again, the same answer)"
            : what;
    }
}
