using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>What a message says, and of which type that is (RFC 9110, section 8.3); empty when nobody said.</summary>
public readonly record struct MessageContent(ReadOnlyMemory<byte> Data, string Type = "");

/// <summary>A command on one topic.</summary>
public abstract record TopicCommand(string Topic) : Command;

/// <summary>
/// Appends messages to a topic, all or none, one behind the other. With a key the same request is executed once.
/// </summary>
public sealed record PublishCommand(
    string Topic,
    IReadOnlyList<MessageContent> Messages,
    bool CreateIfMissing = true,
    string? Key = null
) : TopicCommand(Topic)
{
    internal override CommandKind Kind => CommandKind.Publish;

    public override string? Check() =>
        TopicRules.CheckName(Topic)
        ?? (Key is null ? null : RequestKey.Check(Key))
        ?? (
            Messages.Count is >= 1 and <= TopicRules.MaxBatch
                ? null
                : $"Messages must be published 1 to {TopicRules.MaxBatch} at once, not {Messages.Count}."
        )
        ?? CheckMessages();

    internal override void WriteFields(ByteWriter writer)
    {
        writer.Text(Topic);
        writer.Bool(CreateIfMissing);
        writer.Text(Key ?? "");
        writer.Var((ulong)Messages.Count);
        foreach (var message in Messages)
        {
            writer.Text(message.Type);
            writer.Blob(message.Data.Span);
        }
    }

    public override long Bytes => Messages.Sum(static message => (long)message.Data.Length);

    private string? CheckMessages()
    {
        long bytes = 0;
        foreach (var message in Messages)
        {
            if ((TopicRules.CheckType(message.Type) ?? TopicRules.CheckBytes(message.Data.Length)) is { } error)
            {
                return error;
            }

            bytes += message.Data.Length + message.Type.Length;
        }

        return bytes <= TopicRules.MaxMessageBytes + 1000
            ? null
            : $"Messages that are published at once must be at most {TopicRules.MaxMessageBytes} bytes together.";
    }
}

/// <summary>
/// Creates a topic, the same again changing nothing; or, with <paramref name="Change"/>, gives one other limits.
/// </summary>
public sealed record SetTopicCommand(string Topic, TopicLimits Limits, bool Change = false) : TopicCommand(Topic)
{
    internal override CommandKind Kind => CommandKind.SetTopic;

    public override string? Check() => TopicRules.CheckName(Topic) ?? Limits.Check();

    internal override void WriteFields(ByteWriter writer)
    {
        writer.Text(Topic);
        writer.Bool(Change);
        writer.Var((ulong)Limits.MaxMessages);
        writer.Var((ulong)Limits.MaxBytes);
        writer.Var((ulong)Limits.MaxAgeMs);
        writer.Bool(Limits.OnlyCovered);
    }
}

/// <summary>Removes a topic with all that belongs to it.</summary>
public sealed record RemoveTopicCommand(string Topic) : TopicCommand(Topic)
{
    internal override CommandKind Kind => CommandKind.RemoveTopic;

    public override string? Check() => TopicRules.CheckName(Topic);

    internal override void WriteFields(ByteWriter writer) => writer.Text(Topic);
}

/// <summary>Keeps the place of a reader under its name: the offset that it reads next; 0 forgets the reader.</summary>
/// <param name="Back">Whether it may also go back, as when a person moves it; a late confirmation must not.</param>
/// <param name="Id">
/// The topic that the offset is of, so that it does not count for a later one of its name; 0 for whichever has it.
/// </param>
public sealed record MoveReaderCommand(string Topic, string Reader, long Next, bool Back = false, ulong Id = 0)
    : TopicCommand(Topic)
{
    internal override CommandKind Kind => CommandKind.MoveReader;

    public override string? Check() =>
        TopicRules.CheckName(Topic)
        ?? TopicRules.CheckReader(Reader)
        ?? (Next == 0 ? null : TopicRules.CheckOffset(Next));

    internal override void WriteFields(ByteWriter writer)
    {
        writer.Text(Topic);
        writer.Text(Reader);
        writer.Var((ulong)Next);
        writer.Bool(Back);
        writer.Var(Id);
    }
}

/// <summary>Lets replicas go on behind a message that they cannot apply (PROMISES 21).</summary>
/// <param name="Id">The topic that the offset is of; 0 for whichever has the name.</param>
public sealed record SkipMessageCommand(string Topic, long Offset, ulong Id = 0) : TopicCommand(Topic)
{
    internal override CommandKind Kind => CommandKind.SkipMessage;

    public override string? Check() => TopicRules.CheckName(Topic) ?? TopicRules.CheckOffset(Offset);

    internal override void WriteFields(ByteWriter writer)
    {
        writer.Text(Topic);
        writer.Var((ulong)Offset);
        writer.Var(Id);
    }
}

/// <summary>Brings one part of a checkpoint; part 0 begins a new one, in place of one that was not sealed.</summary>
public sealed record CheckpointPartCommand(string Topic, ulong Upload, int Part, ReadOnlyMemory<byte> Data)
    : TopicCommand(Topic)
{
    internal override CommandKind Kind => CommandKind.CheckpointPart;

    public override long Bytes => Data.Length;

    public override string? Check() =>
        TopicRules.CheckName(Topic)
        ?? (
            Part >= 0 && Data.Length <= TopicRules.MaxPartBytes
                ? null
                : $"A part of a checkpoint must be at most {TopicRules.MaxPartBytes} bytes."
        );

    internal override void WriteFields(ByteWriter writer)
    {
        writer.Text(Topic);
        writer.UInt64(Upload);
        writer.Var((ulong)Part);
        writer.Blob(Data.Span);
    }
}

/// <summary>
/// Makes the parts that came a checkpoint: a state that stands for all messages up to an offset (PROMISES 20).
/// </summary>
/// <param name="Id">The ID of the topic that the state was built from, or 0 for whichever topic has the name.</param>
public sealed record SealCheckpointCommand(string Topic, ulong Upload, int Parts, long Offset, ulong Id = 0)
    : TopicCommand(Topic)
{
    internal override CommandKind Kind => CommandKind.SealCheckpoint;

    public override string? Check() =>
        TopicRules.CheckName(Topic)
        ?? (Parts >= 1 ? null : "A checkpoint must have a part.")
        ?? TopicRules.CheckOffset(Offset);

    internal override void WriteFields(ByteWriter writer)
    {
        writer.Text(Topic);
        writer.UInt64(Upload);
        writer.Var((ulong)Parts);
        writer.Var((ulong)Offset);
        writer.Var(Id);
    }
}
