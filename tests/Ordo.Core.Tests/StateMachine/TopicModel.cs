using System.Globalization;
using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// Topics as one would explain them: plain lists, everything counted afresh. The other half of <see cref="Model"/>.
/// </summary>
internal sealed class TopicModel(StateLimits limits)
{
    private readonly SortedDictionary<string, Topic> _topics = new(StringComparer.Ordinal);

    private long _quota = Quotas.Default.TopicBytes;

    public int KeyCount => _topics.Values.Sum(topic => topic.Keys.Count);

    private long Bytes => _topics.Values.Sum(topic => topic.Bytes);

    /// <summary>All that readers see, as text.</summary>
    public override string ToString() =>
        string.Concat(
            _topics.Select(each =>
                Line(
                    each.Key,
                    each.Value.Id,
                    each.Value.First,
                    each.Value.Last,
                    each.Value.Bytes,
                    each.Value.Limits,
                    each.Value.Readers,
                    each.Value.Messages,
                    each.Value.Checkpoints.Count > 0 ? each.Value.Checkpoints[^1] : new Checkpoint(0, 0, [])
                )
            )
        );

    /// <summary>The same of the real topics.</summary>
    public static string Shown(TopicTable topics) =>
        string.Concat(
            topics
                .List("", 100)
                .Select(view =>
                {
                    var messages = topics.Read(view.Name, new TopicPlace(view.Id, view.First))?.Messages ?? [];
                    var checkpoint = topics.FindCheckpoint(view.Name);
                    Assert.Equal(view.Checkpoint, checkpoint?.Offset ?? 0);
                    return Line(
                        view.Name,
                        view.Id,
                        view.First,
                        view.Last,
                        view.Bytes,
                        view.Limits,
                        view.Readers,
                        messages.Select(each => new Message(each.Offset, each.TimeMs, 0, each.Type, each.Data.ToArray())
                        {
                            IsSkipped = each.Skipped,
                        }),
                        new Checkpoint(
                            0,
                            view.Checkpoint,
                            [.. (checkpoint?.Parts ?? []).Select(part => part.ToArray())]
                        )
                    );
                })
        );

    public void Forget(long timeMs)
    {
        foreach (var topic in _topics.Values)
        {
            foreach (var (key, _) in topic.Keys.Where(known => known.Value.Answer.KeyExpiresMs <= timeMs).ToList())
            {
                topic.Keys.Remove(key);
            }
        }

        for (var left = limits.MessagesSweptPerCommand; left > 0; left--)
        {
            _topics
                .Values.Where(topic => topic.FirstMayGo && topic.IsTooOld(topic.Messages[0], timeMs))
                .MinBy(topic => topic.Messages[0].TimeMs + topic.Limits.MaxAgeMs)
                ?.Messages.RemoveAt(0);
        }
    }

    public CommandResult Execute(Command command, long clockMs, Moment now, bool areKeysFull)
    {
        switch (command)
        {
            case PublishCommand publish:
                return Publish(publish, clockMs, now, areKeysFull);
            case SetQuotasCommand set:
                _quota = set.Quotas.TopicBytes;
                return CommandResult.Of(CommandStatus.Ok);
            case SetTopicCommand set:
                return Set(set, clockMs, now);
            case RemoveTopicCommand remove:
                return CommandResult.Of(_topics.Remove(remove.Topic) ? CommandStatus.Ok : CommandStatus.NotFound);
            case MoveReaderCommand move:
                return On(move.Topic, topic => Move(topic, move));
            case SkipMessageCommand skip:
                return On(skip.Topic, topic => topic.Skip(skip.Offset));
            case CheckpointPartCommand part:
                return On(part.Topic, topic => Add(topic, part, _quota));
            default:
                var seal = (SealCheckpointCommand)command;
                return On(seal.Topic, topic => topic.Seal(seal, now.TimeMs));
        }
    }

    private static string Line(
        string name,
        ulong id,
        long first,
        long last,
        long bytes,
        TopicLimits limits,
        IReadOnlyDictionary<string, long> readers,
        IEnumerable<Message> messages,
        Checkpoint checkpoint
    ) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{name} {id} {first}..{last} {bytes} B {limits} readers {string.Join(' ', readers)} "
        )
        + string.Join(
            ' ',
            messages.Select(each =>
                $"{each.Offset}@{each.ClockMs}:{each.Type}:{Convert.ToHexString(each.Data)}{(each.IsSkipped ? "!" : "")}"
            )
        )
        + $" checkpoint {checkpoint.Offset} {string.Join('+', checkpoint.Parts.Select(Convert.ToHexString))}\n";

    private static int VarLength(long value) => value < 0x80 ? 1 : 1 + VarLength(value >> 7);

    private CommandResult On(string name, Func<Topic, CommandStatus> execute) =>
        CommandResult.Of(_topics.TryGetValue(name, out var topic) ? execute(topic) : CommandStatus.NotFound);

    private CommandResult Publish(PublishCommand publish, long clockMs, Moment now, bool areKeysFull)
    {
        _topics.TryGetValue(publish.Topic, out var topic);
        if (publish.Key is not null && topic is not null && topic.Keys.TryGetValue(publish.Key, out var known))
        {
            return known.Request.IsSameAs(publish)
                ? known.Answer with
                {
                    KeyRepeated = true,
                }
                : new CommandResult { Status = CommandStatus.KeyReused, KeyExpiresMs = known.Answer.KeyExpiresMs };
        }

        if (topic is null && !publish.CreateIfMissing)
        {
            return CommandResult.Of(CommandStatus.NotFound);
        }

        if (publish.Key is not null && areKeysFull)
        {
            return CommandResult.Of(CommandStatus.KeysFull);
        }

        if (topic is null && _topics.Count >= limits.MaxTopics)
        {
            return CommandResult.Of(CommandStatus.TopicsFull);
        }

        var bytesBefore = Bytes;
        if (!HasRoom(topic, publish, _quota, now.TimeMs))
        {
            return CommandResult.Of(CommandStatus.MessagesFull);
        }

        topic ??= _topics[publish.Topic] = new Topic { Id = TopicIds.Of(now.Position, clockMs) };
        var answer = new CommandResult
        {
            Status = CommandStatus.Ok,
            First = topic.Last + 1,
            Last = topic.Last + publish.Messages.Count,
            Step = 1,
            KeyExpiresMs = publish.Key is null ? 0 : now.TimeMs + (7 * Driver.Day),
        };
        topic.Messages.AddRange(
            publish.Messages.Select(message => new Message(
                ++topic.Last,
                clockMs,
                now.TimeMs,
                message.Type,
                message.Data.ToArray()
            ))
        );
        topic.Trim(now.TimeMs);
        Assert.True(Bytes <= Math.Max(_quota, bytesBefore), "Messages grew beyond the quota.");
        if (publish.Key is not null)
        {
            topic.Keys[publish.Key] = (publish, answer);
        }

        return answer;
    }

    /// <summary>The longest that the messages can be must fit, without what the limits let go for them.</summary>
    private bool HasRoom(Topic? topic, PublishCommand publish, long room, long timeMs)
    {
        var bytes = publish.Messages.Sum(message => message.Type.Length + message.Data.Length + 2);
        var going = topic?.Excess(publish.Messages.Count, bytes, timeMs) ?? 0;
        if (topic?.Checkpoints.Count > 0)
        {
            topic.Messages.RemoveRange(0, going);
            going = 0;
        }

        return HasRoom(
            topic,
            bytes + (32 * publish.Messages.Count) - (topic?.Messages.Take(going).Sum(each => each.Bytes) ?? 0),
            room
        );
    }

    private bool HasRoom(Topic? topic, long bytes, long room)
    {
        foreach (var each in _topics.Values.OrderBy(each => each != topic))
        {
            while (bytes > 0 && Bytes + bytes > room && each.FirstMayGo && each.Checkpoints.Count > 0)
            {
                each.Messages.RemoveAt(0);
            }
        }

        return bytes <= 0 || Bytes + bytes <= room;
    }

    private CommandResult Set(SetTopicCommand set, long clockMs, Moment now)
    {
        if (!_topics.TryGetValue(set.Topic, out var topic))
        {
            if (set.Change || _topics.Count >= limits.MaxTopics)
            {
                return CommandResult.Of(set.Change ? CommandStatus.NotFound : CommandStatus.TopicsFull);
            }

            _topics[set.Topic] = new Topic { Id = TopicIds.Of(now.Position, clockMs), Limits = set.Limits };
            return CommandResult.Of(CommandStatus.Ok);
        }

        if (set.Change)
        {
            topic.Limits = set.Limits;
            topic.Trim(now.TimeMs);
        }

        return new CommandResult
        {
            Status = topic.Limits == set.Limits ? CommandStatus.Ok : CommandStatus.Differs,
            Existed = true,
        };
    }

    private CommandStatus Move(Topic topic, MoveReaderCommand move)
    {
        if (move.Next > topic.Last + 1)
        {
            return CommandStatus.NoMessage;
        }

        var before = topic.Readers.GetValueOrDefault(move.Reader);
        if (move.Next == 0)
        {
            return topic.Readers.Remove(move.Reader) ? CommandStatus.Ok : CommandStatus.NoMessage;
        }

        if (before == 0 && _topics.Values.Sum(each => each.Readers.Count) >= limits.MaxTopics)
        {
            return CommandStatus.ConsumersFull;
        }

        topic.Readers[move.Reader] = move.Back ? move.Next : Math.Max(before, move.Next);
        return CommandStatus.Ok;
    }

    private CommandStatus Add(Topic topic, CheckpointPartCommand part, long room)
    {
        var begins = part.Part == 0;
        if (!begins && (topic.Upload?.Id != part.Upload || topic.Upload.Parts.Count != part.Part))
        {
            return CommandStatus.CheckpointLost;
        }

        var bytes = part.Data.Length + 21 - (begins ? topic.Upload?.Bytes ?? 0 : 0);
        if (!HasRoom(topic, bytes, room) && !HasRoom(topic, bytes, room + (room / 4)))
        {
            return CommandStatus.MessagesFull;
        }

        topic.Upload = begins ? new Checkpoint(part.Upload, 0, []) : topic.Upload;
        topic.Upload!.Parts.Add(part.Data.ToArray());
        return CommandStatus.Ok;
    }

    private sealed class Topic
    {
        public required ulong Id { get; init; }

        public TopicLimits Limits { get; set; }

        public long Last { get; set; }

        public List<Message> Messages { get; } = [];

        public SortedDictionary<string, long> Readers { get; } = new(StringComparer.Ordinal);

        public List<Checkpoint> Checkpoints { get; } = [];

        public Checkpoint? Upload { get; set; }

        public Dictionary<string, (PublishCommand Request, CommandResult Answer)> Keys { get; } = [];

        public long First => Messages.Count > 0 ? Messages[0].Offset : Last + 1;

        public long Bytes =>
            Messages.Sum(each => each.Bytes) + Checkpoints.Sum(each => each.Bytes) + (Upload?.Bytes ?? 0);

        public bool FirstMayGo => Messages.Count > 0 && MayGo(Messages[0]);

        public bool IsTooOld(Message message, long timeMs) =>
            Limits.MaxAgeMs > 0 && message.TimeMs + Limits.MaxAgeMs <= timeMs;

        public void Trim(long timeMs) => Messages.RemoveRange(0, Excess(0, 0, timeMs));

        /// <summary>How many go when so much is added.</summary>
        public int Excess(int added, long addedBytes, long timeMs)
        {
            var going = 0;
            while (
                going < Messages.Count
                && MayGo(Messages[going])
                && (IsTooMuch(going, added, addedBytes) || IsTooOld(Messages[going], timeMs))
            )
            {
                going++;
            }

            return going;
        }

        public CommandStatus Skip(long offset)
        {
            if (Messages.Find(each => each.Offset == offset) is not { } message)
            {
                return CommandStatus.NoMessage;
            }

            if (Checkpoints.Count > 0 && offset <= Checkpoints[^1].Offset && !message.IsSkipped)
            {
                return CommandStatus.CheckpointOld;
            }

            message.IsSkipped = true;
            return CommandStatus.Ok;
        }

        public CommandStatus Seal(SealCheckpointCommand seal, long timeMs)
        {
            if (Upload is null || Upload.Id != seal.Upload || Upload.Parts.Count != seal.Parts)
            {
                return CommandStatus.CheckpointLost;
            }

            if (seal.Offset > Last)
            {
                return CommandStatus.NoMessage;
            }

            if (Checkpoints.Count > 0 && seal.Offset <= Checkpoints[^1].Offset)
            {
                Upload = null;
                return seal.Offset == Checkpoints[^1].Offset ? CommandStatus.Ok : CommandStatus.CheckpointOld;
            }

            if (seal.Offset + 1 < First)
            {
                return CommandStatus.NoMessage;
            }

            Checkpoints.Add(Upload with { Offset = seal.Offset });
            Upload = null;
            Checkpoints.RemoveRange(0, Math.Max(0, Checkpoints.Count - 2));
            Trim(timeMs);
            return CommandStatus.Ok;
        }

        private bool MayGo(Message message) =>
            Checkpoints.Count == 0 ? !Limits.OnlyCovered : message.Offset <= Checkpoints[0].Offset;

        private bool IsTooMuch(int going, int added, long addedBytes)
        {
            var left = Messages.Count - going + added;
            return left > 1
                && (
                    (Limits.MaxMessages > 0 && left > Limits.MaxMessages)
                    || (
                        Limits.MaxBytes > 0
                        && Messages.Skip(going).Sum(each => each.Bytes) + addedBytes > Limits.MaxBytes
                    )
                );
        }
    }

    private sealed record Message(long Offset, long ClockMs, long TimeMs, string Type, byte[] Data)
    {
        public bool IsSkipped { get; set; }

        public long Bytes { get; } =
            1 + VarLength(Offset) + VarLength(ClockMs) + VarLength(TimeMs) + 2 + Type.Length + Data.Length;
    }

    private sealed record Checkpoint(ulong Id, long Offset, List<byte[]> Parts)
    {
        public long Bytes => Parts.Sum(part => part.Length + 21);
    }
}

internal static class Requests
{
    /// <summary>Whether two commands ask for the same. Their records cannot tell, since some hold lists.</summary>
    public static bool IsSameAs(this Command one, Command other) => Body(one).AsSpan().SequenceEqual(Body(other));

    private static byte[] Body(Command command)
    {
        var writer = new ByteWriter();
        command.WriteTo(writer);
        return writer.ToArray();
    }
}
