using System;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The fields of a command on a topic, read in place. Each kind of command sets its own; the others are empty.
/// </summary>
internal ref struct TopicCommandFields
{
    public ReadOnlySpan<byte> TopicName { get; private set; }

    /// <summary>Of a publication; empty when there is none.</summary>
    public ReadOnlySpan<byte> IdempotencyKey { get; private set; }

    /// <summary>Whether a publication creates the topic, a setting changes it, or a reader may go back.</summary>
    public bool CommandSpecificFlag { get; private set; }

    /// <summary>How many messages there are, or which part of a checkpoint, or how many parts.</summary>
    public int ItemCountOrPartIndex { get; private set; }

    /// <summary>
    /// The messages one behind the other (<see cref="ReadMessage"/>), or the bytes of a checkpoint's part.
    /// </summary>
    public ReadOnlySpan<byte> Payload { get; private set; }

    public ReadOnlySpan<byte> ConsumerName { get; private set; }

    public long MessageOffset { get; private set; }

    /// <summary>The topic that the offset is of; 0 for whichever has the name.</summary>
    public ulong TopicId { get; private set; }

    public ulong CheckpointUploadId { get; private set; }

    public TopicRetention Retention { get; private set; }

    /// <summary>
    /// Reads the fields of a command of this kind; the reader fails when they break a rule, and for any other kind.
    /// </summary>
    public static TopicCommandFields Read(CommandKind kind, scoped ref ByteReader reader)
    {
        var request = new TopicCommandFields { TopicName = reader.ReadLengthPrefixedBytes() };
        var isValid =
            ResourceNameRules.IsValid(request.TopicName)
            && kind switch
            {
                CommandKind.Publish => request.ReadPublish(ref reader),
                CommandKind.SetTopic => request.ReadSetTopic(ref reader),
                CommandKind.RemoveTopic => true,
                CommandKind.SetConsumerOffset => request.ReadConsumerOffset(ref reader),
                CommandKind.SkipMessage => request.ReadOffsetAndTopicId(ref reader),
                CommandKind.CheckpointPart => request.ReadCheckpointPart(ref reader),
                CommandKind.SealCheckpoint => request.ReadCheckpointSeal(ref reader),
                _ => false,
            };
        if (!isValid)
        {
            reader.MarkFailed();
        }

        return request;
    }

    /// <summary>Reads one message of a publication's <see cref="Payload"/>.</summary>
    public static void ReadMessage(
        scoped ref ByteReader reader,
        out ReadOnlySpan<byte> type,
        out ReadOnlySpan<byte> data
    )
    {
        type = reader.ReadLengthPrefixedBytes();
        data = reader.ReadLengthPrefixedBytes();
        if (!TopicRules.IsValidContentType(type) || data.Length > TopicRules.MaxMessageBytes)
        {
            reader.MarkFailed();
        }
    }

    public readonly Command ToCommand(CommandKind kind)
    {
        var name = Encoding.ASCII.GetString(TopicName);
        return kind switch
        {
            CommandKind.Publish => new PublishCommand(
                name,
                DecodeMessages(),
                CommandSpecificFlag,
                IdempotencyKey.IsEmpty ? null : Encoding.ASCII.GetString(IdempotencyKey)
            ),
            CommandKind.SetTopic => new SetTopicCommand(name, Retention, CommandSpecificFlag),
            CommandKind.RemoveTopic => new RemoveTopicCommand(name),
            CommandKind.SetConsumerOffset => new SetConsumerOffsetCommand(
                name,
                Encoding.ASCII.GetString(ConsumerName),
                MessageOffset,
                CommandSpecificFlag,
                TopicId
            ),
            CommandKind.SkipMessage => new SkipMessageCommand(name, MessageOffset, TopicId),
            CommandKind.CheckpointPart => new CheckpointPartCommand(
                name,
                CheckpointUploadId,
                ItemCountOrPartIndex,
                Payload.ToArray()
            ),
            _ => new SealCheckpointCommand(name, CheckpointUploadId, ItemCountOrPartIndex, MessageOffset, TopicId),
        };
    }

    private readonly MessageContent[] DecodeMessages()
    {
        var messages = new MessageContent[ItemCountOrPartIndex];
        var reader = new ByteReader(Payload);
        foreach (ref var message in messages.AsSpan())
        {
            ReadMessage(ref reader, out var type, out var data);
            message = new MessageContent(data.ToArray(), Encoding.ASCII.GetString(type));
        }

        return messages;
    }

    private bool ReadPublish(scoped ref ByteReader reader)
    {
        CommandSpecificFlag = reader.ReadBool();
        IdempotencyKey = reader.ReadLengthPrefixedBytes();
        ItemCountOrPartIndex = reader.ReadBoundedVarInt32(TopicRules.MaxMessagesPerPublish);
        Payload = reader.ReadBytes(reader.RemainingBytes);
        var messages = new ByteReader(Payload);
        for (var remaining = ItemCountOrPartIndex; remaining > 0; remaining--)
        {
            ReadMessage(ref messages, out _, out _);
        }

        return ItemCountOrPartIndex > 0
            && messages.IsFullyConsumed
            && (IdempotencyKey.IsEmpty || IdempotencyKeyRules.IsValid(IdempotencyKey));
    }

    private bool ReadSetTopic(scoped ref ByteReader reader)
    {
        CommandSpecificFlag = reader.ReadBool();
        Retention = new TopicRetention(
            (long)reader.ReadVarUInt64(),
            (long)reader.ReadVarUInt64(),
            (long)reader.ReadVarUInt64(),
            reader.ReadBool()
        );
        return Retention.Validate() is null;
    }

    private bool ReadConsumerOffset(scoped ref ByteReader reader)
    {
        ConsumerName = reader.ReadLengthPrefixedBytes();
        MessageOffset = (long)reader.ReadVarUInt64();
        CommandSpecificFlag = reader.ReadBool();
        TopicId = reader.ReadVarUInt64();
        return ResourceNameRules.IsValid(ConsumerName) && MessageOffset >= 0;
    }

    private bool ReadOffsetAndTopicId(scoped ref ByteReader reader)
    {
        MessageOffset = (long)reader.ReadVarUInt64();
        TopicId = reader.ReadVarUInt64();
        return MessageOffset > 0;
    }

    private bool ReadCheckpointPart(scoped ref ByteReader reader)
    {
        CheckpointUploadId = reader.ReadUInt64();
        ItemCountOrPartIndex = reader.ReadBoundedVarInt32(int.MaxValue);
        Payload = reader.ReadLengthPrefixedBytes();
        return Payload.Length <= TopicRules.MaxCheckpointPartBytes;
    }

    private bool ReadCheckpointSeal(scoped ref ByteReader reader)
    {
        CheckpointUploadId = reader.ReadUInt64();
        ItemCountOrPartIndex = reader.ReadBoundedVarInt32(int.MaxValue);
        return ReadOffsetAndTopicId(ref reader);
    }
}
