using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>A command on one consumer. The sender needs to read the topic, and to write to the consumer.</summary>
public abstract record ConsumerCommand(string TopicName, string ConsumerName) : TopicCommand(TopicName)
{
    public override IReadOnlyList<(Permission Permission, string Name)> ExtraPermissions =>
        [ConsumerAccess.GetRequiredPermission(TopicName, ConsumerName)];

    public override string? Validate() =>
        TopicRules.ValidateName(TopicName) ?? TopicRules.ValidateConsumerName(ConsumerName);

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("consumer", ConsumerName)];

    public override long EstimateWork(IStateView state) => CommandWork.IndexChange;

    internal override void WriteFields(ByteWriter writer) => writer.WriteString(ConsumerName);
}

/// <summary>Creates a consumer. An existing consumer keeps its position.</summary>
/// <remarks>The payload of a success is <see cref="CreatedConsumer"/>.</remarks>
public sealed record CreateConsumerCommand(string TopicName, string ConsumerName, TopicStart Start)
    : ConsumerCommand(TopicName, ConsumerName)
{
    internal static CommandDefinition<CreateConsumerCommand> Definition { get; } =
        new(kind: 57, Permission.Read, static (name, ref reader) =>
            new(name, reader.ReadString(), TopicStart.Read(ref reader))
        );

    public override long EstimateWork(IStateView state) => Start.EstimateWork();

    public override string? Validate() => base.Validate() ?? Start.Validate();

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        Start.WriteTo(writer);
    }
}

/// <summary>Sets the position of a consumer. Messages that it has fetched can no longer be acknowledged.</summary>
public sealed record MoveConsumerCommand(string TopicName, string ConsumerName, TopicStart Start)
    : ConsumerCommand(TopicName, ConsumerName)
{
    internal static CommandDefinition<MoveConsumerCommand> Definition { get; } =
        new(kind: 58, Permission.Read, static (name, ref reader) =>
            new(name, reader.ReadString(), TopicStart.Read(ref reader))
        )
        {
            NotifiesAllMembers = true,
        };

    public override long EstimateWork(IStateView state) => Start.EstimateWork();

    public override string? Validate() => base.Validate() ?? Start.Validate();

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        Start.WriteTo(writer);
    }
}

/// <summary>Deletes a consumer. Its dead letters stay in their topic.</summary>
public sealed record DeleteConsumerCommand(string TopicName, string ConsumerName)
    : ConsumerCommand(TopicName, ConsumerName)
{
    internal static CommandDefinition<DeleteConsumerCommand> Definition { get; } =
        new(kind: 59, Permission.Read, static (name, ref reader) => new(name, reader.ReadString()));

    internal override CommandDefinition GetDefinition() => Definition;
}

/// <summary>Makes a consumer receive its dead letters again.</summary>
/// <param name="FromOffset">
/// Where to start in the dead-letter topic, or null for the first dead letter that has not been replayed.
/// </param>
public sealed record ReplayDeadLettersCommand(string TopicName, string ConsumerName, long? FromOffset = null)
    : ConsumerCommand(TopicName, ConsumerName)
{
    internal static CommandDefinition<ReplayDeadLettersCommand> Definition { get; } =
        new(kind: 60, Permission.Read, static (name, ref reader) =>
            new(name, reader.ReadString(), reader.ReadBool() ? reader.ReadVarInt64() : null)
        )
        {
            NotifiesAllMembers = true,
        };

    public override long EstimateWork(IStateView state) =>
        FromOffset is null ? base.EstimateWork(state) : CommandWork.Expensive;

    public override string? Validate() =>
        base.Validate() ?? (FromOffset is { } offset ? TopicRules.ValidateOffset(offset) : null);

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.WriteBool(FromOffset.HasValue);
        if (FromOffset is { } offset)
        {
            writer.WriteVarInt64(offset);
        }
    }
}

/// <summary>A consumer's report about a message that it has fetched.</summary>
/// <remarks>
/// The command is rejected with <see cref="CommandStatus.ConsumerMoved"/> if the consumer has been moved since the
/// fetch. If the message is already acknowledged, the command succeeds and changes nothing, so it can be repeated.
/// </remarks>
public abstract record DeliveryCommand(string TopicName, string ConsumerName, AckId AckId)
    : ConsumerCommand(TopicName, ConsumerName)
{
    public override string? Validate() => base.Validate() ?? AckId.Validate();

    public override IEnumerable<(string Name, object Value)> DescribeFields() =>
        [.. base.DescribeFields(), ("offset", AckId.Offset)];

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        AckId.WriteTo(writer);
    }
}

/// <summary>Acknowledges a message and all earlier ones.</summary>
public sealed record AcknowledgeCommand(string TopicName, string ConsumerName, AckId AckId)
    : DeliveryCommand(TopicName, ConsumerName, AckId)
{
    internal static CommandDefinition<AcknowledgeCommand> Definition { get; } =
        new(kind: 61, Permission.Read, static (name, ref reader) =>
            new(name, reader.ReadString(), AckId.Read(ref reader))
        );

    internal override CommandDefinition GetDefinition() => Definition;
}

/// <summary>Stores the attempts to handle a consumer's next message, for operators and for the next process.</summary>
public sealed record RecordAttemptsCommand(
    string TopicName,
    string ConsumerName,
    AckId AckId,
    DeliveryAttempts Attempts
) : DeliveryCommand(TopicName, ConsumerName, AckId)
{
    internal static CommandDefinition<RecordAttemptsCommand> Definition { get; } =
        new(kind: 62, Permission.Read, static (name, ref reader) =>
            new(name, reader.ReadString(), AckId.Read(ref reader), DeliveryAttempts.Read(ref reader))
        );

    public override string? Validate() => base.Validate() ?? Attempts.Validate();

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        Attempts.WriteTo(writer);
    }
}

/// <summary>Atomically copies a message to a dead-letter topic, and acknowledges it and all earlier ones.</summary>
public sealed record DeadLetterCommand(
    string TopicName,
    string ConsumerName,
    AckId AckId,
    DeliveryAttempts Attempts,
    string DeadLetterTopic
) : DeliveryCommand(TopicName, ConsumerName, AckId)
{
    internal static CommandDefinition<DeadLetterCommand> Definition { get; } =
        new(kind: 63, Permission.Read, static (name, ref reader) =>
            new(
                name,
                reader.ReadString(),
                AckId.Read(ref reader),
                DeliveryAttempts.Read(ref reader),
                reader.ReadString()
            )
        )
        {
            NotifiesAllMembers = true,
        };

    public override bool AddsBulkData => true;

    public override IReadOnlyList<(Permission Permission, string Name)> ExtraPermissions =>
        [.. base.ExtraPermissions, (Permission.Write, DeadLetterTopic)];

    public override long EstimateWork(IStateView state) =>
        CommandWork.Moderate + CommandWork.ForStoredData(TopicRules.MaxMessageBytes);

    public override string? Validate() =>
        base.Validate()
        ?? Attempts.Validate()
        ?? TopicRules.ValidateWritableName(DeadLetterTopic, subject: "dead-letter topic")
        ?? (DeadLetterTopic == TopicName ? "A topic cannot be its own dead-letter topic. Use another topic." : null);

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        Attempts.WriteTo(writer);
        writer.WriteString(DeadLetterTopic);
    }
}

/// <summary>The result of a successful <see cref="CreateConsumerCommand"/>.</summary>
public sealed record CreatedConsumer(bool AlreadyExisted) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 51, static (ref reader) => new CreatedConsumer(reader.ReadBool()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteBool(AlreadyExisted);
}
