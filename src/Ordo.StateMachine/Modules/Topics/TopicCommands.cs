using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>What a message says, and of which type that is (RFC 9110, section 8.3); empty when nobody said.</summary>
public readonly record struct MessageContent(ReadOnlyMemory<byte> Data, string ContentType = "");

/// <summary>A command on one topic.</summary>
public abstract record TopicCommand(string TopicName) : Command;

/// <summary>
/// Appends messages to a topic, all or none, one behind the other. With a key the same request is executed once.
/// </summary>
public sealed record PublishCommand(
    string TopicName,
    IReadOnlyList<MessageContent> Messages,
    bool CreateIfMissing = true,
    string? IdempotencyKey = null
) : TopicCommand(TopicName)
{
    internal override CommandKind Kind => CommandKind.Publish;

    public override string? Validate() =>
        TopicRules.ValidateName(TopicName)
        ?? (IdempotencyKey is null ? null : IdempotencyKeyRules.Validate(IdempotencyKey))
        ?? (
            Messages.Count is >= 1 and <= TopicRules.MaxMessagesPerPublish
                ? null
                : $"Messages must be published 1 to {TopicRules.MaxMessagesPerPublish} at once, not {Messages.Count}."
        )
        ?? ValidateMessages();

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(TopicName);
        writer.WriteBool(CreateIfMissing);
        writer.WriteString(IdempotencyKey ?? "");
        writer.WriteVarUInt64((ulong)Messages.Count);
        foreach (var message in Messages)
        {
            writer.WriteString(message.ContentType);
            writer.WriteLengthPrefixedBytes(message.Data.Span);
        }
    }

    public override long PayloadSizeBytes => Messages.Sum(static message => (long)message.Data.Length);

    private string? ValidateMessages()
    {
        long bytes = 0;
        foreach (var message in Messages)
        {
            if (
                (
                    TopicRules.ValidateContentType(message.ContentType)
                    ?? TopicRules.ValidateMessageSize(message.Data.Length)
                ) is
                { } error
            )
            {
                return error;
            }

            bytes += message.Data.Length + message.ContentType.Length;
        }

        return bytes <= TopicRules.MaxMessageBytes + 1000
            ? null
            : $"Messages that are published at once must be at most {TopicRules.MaxMessageBytes} bytes together.";
    }
}

/// <summary>
/// Creates a topic, the same again changing nothing; or, with <paramref name="IsUpdate"/>, gives one other limits.
/// </summary>
public sealed record SetTopicCommand(string TopicName, TopicRetention Retention, bool IsUpdate = false)
    : TopicCommand(TopicName)
{
    internal override CommandKind Kind => CommandKind.SetTopic;

    public override string? Validate() => TopicRules.ValidateName(TopicName) ?? Retention.Validate();

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(TopicName);
        writer.WriteBool(IsUpdate);
        writer.WriteVarUInt64((ulong)Retention.MaxMessages);
        writer.WriteVarUInt64((ulong)Retention.MaxBytes);
        writer.WriteVarUInt64((ulong)Retention.MaxAgeMs);
        writer.WriteBool(Retention.RequireCheckpoint);
    }
}

/// <summary>Removes a topic with all that belongs to it.</summary>
public sealed record RemoveTopicCommand(string TopicName) : TopicCommand(TopicName)
{
    internal override CommandKind Kind => CommandKind.RemoveTopic;

    public override string? Validate() => TopicRules.ValidateName(TopicName);

    internal override void WriteFields(ByteWriter writer) => writer.WriteString(TopicName);
}

/// <summary>Keeps the place of a reader under its name: the offset that it reads next; 0 forgets the reader.</summary>
/// <param name="AllowRewind">Whether it may also go back, as when a person moves it; a late confirmation must not.</param>
/// <param name="TopicId">
/// The topic that the offset is of, so that it does not count for a later one of its name; 0 for whichever has it.
/// </param>
public sealed record SetConsumerOffsetCommand(
    string TopicName,
    string ConsumerName,
    long NextOffset,
    bool AllowRewind = false,
    ulong TopicId = 0
) : TopicCommand(TopicName)
{
    internal override CommandKind Kind => CommandKind.SetConsumerOffset;

    public override string? Validate() =>
        TopicRules.ValidateName(TopicName)
        ?? TopicRules.ValidateConsumerName(ConsumerName)
        ?? (NextOffset == 0 ? null : TopicRules.ValidateOffset(NextOffset));

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(TopicName);
        writer.WriteString(ConsumerName);
        writer.WriteVarUInt64((ulong)NextOffset);
        writer.WriteBool(AllowRewind);
        writer.WriteVarUInt64(TopicId);
    }
}

/// <summary>Lets replicas go on behind a message that they cannot apply (INVARIANTS 21).</summary>
/// <param name="TopicId">The topic that the offset is of; 0 for whichever has the name.</param>
public sealed record SkipMessageCommand(string TopicName, long Offset, ulong TopicId = 0) : TopicCommand(TopicName)
{
    internal override CommandKind Kind => CommandKind.SkipMessage;

    public override string? Validate() => TopicRules.ValidateName(TopicName) ?? TopicRules.ValidateOffset(Offset);

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(TopicName);
        writer.WriteVarUInt64((ulong)Offset);
        writer.WriteVarUInt64(TopicId);
    }
}

/// <summary>Brings one part of a checkpoint; part 0 begins a new one, in place of one that was not sealed.</summary>
public sealed record CheckpointPartCommand(string TopicName, ulong UploadId, int PartIndex, ReadOnlyMemory<byte> Data)
    : TopicCommand(TopicName)
{
    internal override CommandKind Kind => CommandKind.CheckpointPart;

    public override long PayloadSizeBytes => Data.Length;

    public override string? Validate() =>
        TopicRules.ValidateName(TopicName)
        ?? (
            PartIndex >= 0 && Data.Length <= TopicRules.MaxCheckpointPartBytes
                ? null
                : $"A part of a checkpoint must be at most {TopicRules.MaxCheckpointPartBytes} bytes."
        );

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(TopicName);
        writer.WriteUInt64(UploadId);
        writer.WriteVarUInt64((ulong)PartIndex);
        writer.WriteLengthPrefixedBytes(Data.Span);
    }
}

/// <summary>
/// Makes the parts that came a checkpoint: a state that stands for all messages up to an offset (INVARIANTS 20).
/// </summary>
/// <param name="TopicId">The ID of the topic that the state was built from, or 0 for whichever topic has the name.</param>
public sealed record SealCheckpointCommand(
    string TopicName,
    ulong UploadId,
    int PartCount,
    long LastCoveredOffset,
    ulong TopicId = 0
) : TopicCommand(TopicName)
{
    internal override CommandKind Kind => CommandKind.SealCheckpoint;

    public override string? Validate() =>
        TopicRules.ValidateName(TopicName)
        ?? (PartCount >= 1 ? null : "A checkpoint must have a part.")
        ?? TopicRules.ValidateOffset(LastCoveredOffset);

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(TopicName);
        writer.WriteUInt64(UploadId);
        writer.WriteVarUInt64((ulong)PartCount);
        writer.WriteVarUInt64((ulong)LastCoveredOffset);
        writer.WriteVarUInt64(TopicId);
    }
}
