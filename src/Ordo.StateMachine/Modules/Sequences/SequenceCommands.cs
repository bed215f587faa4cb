using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Takes the next ids of a sequence, all or none. With a key the same request is executed once (PROMISES 14).
/// </summary>
public sealed record NextCommand(string Name, int Count = 1, bool CreateIfMissing = true, string? Key = null) : Command
{
    internal override CommandKind Kind => CommandKind.Next;

    public override string? Check() =>
        SequenceName.Check(Name) ?? SequenceRules.CheckCount(Count) ?? (Key is null ? null : RequestKey.Check(Key));

    internal override void WriteFields(ByteWriter writer)
    {
        writer.Text(Name);
        writer.Var((ulong)Count);
        writer.Bool(CreateIfMissing);
        writer.Text(Key ?? "");
    }
}

/// <summary>
/// Creates a sequence; the same again changes nothing. A null key retention means 7 days, or what the sequence has.
/// </summary>
public sealed record CreateSequenceCommand(string Name, long Start = 1, long Step = 1, long? KeyRetentionMs = null)
    : Command
{
    internal override CommandKind Kind => CommandKind.CreateSequence;

    public override string? Check() =>
        SequenceName.Check(Name)
        ?? SequenceRules.CheckStart(Start)
        ?? SequenceRules.CheckStep(Step)
        ?? (KeyRetentionMs is { } retention ? RequestKey.CheckRetention(retention) : null);

    internal override void WriteFields(ByteWriter writer)
    {
        writer.Text(Name);
        writer.Var((ulong)Start);
        writer.Var((ulong)Step);
        writer.Var((ulong)(KeyRetentionMs ?? 0));
    }
}

/// <summary>
/// Changes how long a sequence keeps keys: those that come from then on. None expires before one that came earlier.
/// </summary>
public sealed record SetKeyRetentionCommand(string Name, long KeyRetentionMs) : Command
{
    internal override CommandKind Kind => CommandKind.SetKeyRetention;

    public override string? Check() => SequenceName.Check(Name) ?? RequestKey.CheckRetention(KeyRetentionMs);

    internal override void WriteFields(ByteWriter writer)
    {
        writer.Text(Name);
        writer.Var((ulong)KeyRetentionMs);
    }
}

/// <summary>
/// Removes a sequence and its keys. Only a create brings the name back; the sequence then starts afresh.
/// </summary>
public sealed record RemoveSequenceCommand(string Name) : Command
{
    internal override CommandKind Kind => CommandKind.RemoveSequence;

    public override string? Check() => SequenceName.Check(Name);

    internal override void WriteFields(ByteWriter writer) => writer.Text(Name);
}
