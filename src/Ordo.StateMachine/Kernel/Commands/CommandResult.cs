using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>How a command was recognized as a retry. A retry receives the stored result of the first attempt.</summary>
public enum ReplaySource : byte
{
    /// <summary>The command was not a retry, so it was executed.</summary>
    None = 0,

    /// <summary>The client session had stored the result under the request number.</summary>
    Session = 1,

    /// <summary>An earlier request with the same idempotency key had produced the result.</summary>
    IdempotencyKey = 2,
}

/// <summary>The result of one command.</summary>
public readonly record struct CommandResult
{
    public CommandStatus Status { get; init; }

    /// <summary>
    /// The details of the result, or null. The documentation of each command and each <see cref="CommandStatus"/> names
    /// the payload type.
    /// </summary>
    public ResultPayload? Payload { get; init; }

    /// <summary>
    /// How the command was recognized as a retry, if it was one. A result keeps the value
    /// <see cref="ReplaySource.IdempotencyKey"/> even when a session later returns the result again. The client thus
    /// sees the same result both times.
    /// </summary>
    public ReplaySource Replay { get; init; }

    /// <summary>
    /// Whether the cause of the rejection may be temporary, such as an exhausted quota or a missing permission. A
    /// session does not store such a result, so the client can retry with the same request number. Within
    /// <see cref="GroupResults"/>, every result is final, so this flag is never set there.
    /// </summary>
    public bool IsTransient { get; init; }

    /// <summary>
    /// Whether an administrative command has succeeded without changing anything, and so needs no audit record. A
    /// handler sets this only if it is certain, because a real change would otherwise go unrecorded.
    /// <see cref="OrdoState"/> clears the flag before it returns or stores the result, so no client or session ever
    /// sees it.
    /// </summary>
    internal bool ChangedNothing { get; init; }

    public bool IsReplayed => Replay != ReplaySource.None;

    public bool IsReplayedByIdempotencyKey => Replay == ReplaySource.IdempotencyKey;

    /// <summary>The rejection of a command whose user lacks a permission.</summary>
    public static CommandResult Forbidden => Transient(CommandStatus.Forbidden);

    public static CommandResult Ok(ResultPayload? payload = null) => FromStatus(CommandStatus.Ok, payload);

    /// <summary>Returns the success of an administrative command. See <see cref="ChangedNothing"/>.</summary>
    internal static CommandResult Ok(bool hasChanged, ResultPayload? payload = null) =>
        Ok(payload) with
        {
            ChangedNothing = !hasChanged,
        };

    public static CommandResult FromStatus(CommandStatus status, ResultPayload? payload = null) =>
        new() { Status = status, Payload = payload };

    /// <summary>Returns a rejection with <see cref="IsTransient"/> set to true.</summary>
    public static CommandResult Transient(CommandStatus status, ResultPayload? payload = null) =>
        FromStatus(status, payload) with
        {
            IsTransient = true,
        };

    /// <summary>Returns the result of one of the <see cref="Command.RequestCount"/> requests of the command.</summary>
    public CommandResult ForRequest(int index) => Payload is BatchResults batch ? batch.Results[index] : this;

    /// <summary>Returns the payload, whose type the caller knows from the command and the status.</summary>
    /// <exception cref="InvalidOperationException">The result has no payload of this type.</exception>
    public TPayload GetPayload<TPayload>()
        where TPayload : ResultPayload =>
        Payload as TPayload
        ?? throw new InvalidOperationException($"Expected a payload of type {typeof(TPayload).Name}, but got {this}.");

    /// <remarks>The encoding omits <see cref="IsTransient"/>, because sessions never store such a result.</remarks>
    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)Status);
        writer.WriteByte((byte)Replay);
        writer.WriteByte(Payload?.GetDefinition().Kind ?? ResultCodec.NoPayloadKind);
        Payload?.WriteFields(writer);
    }
}
