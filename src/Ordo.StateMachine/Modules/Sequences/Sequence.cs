namespace Ordo.StateMachine;

/// <summary>One sequence in memory, with its register.</summary>
internal sealed class Sequence(RecordTracker tracker, SequenceState row) : StoredRow<SequenceState>(tracker, row)
{
    /// <summary>The counters of a sequence with a format. Null for a sequence of plain IDs.</summary>
    public INumbering? Numbering { get; set; }

    /// <summary>
    /// The sequence's state as Ordo reports it to clients. If the sequence has a register, the last ID comes from the
    /// latest period that has issued a number.
    /// </summary>
    public SequenceState RowWithEffectiveLastId => Row with { LastId = Numbering?.LastId ?? Row.LastId };

    public bool HasIssuedNumbers => Numbering?.HasIssuedNumbers ?? Row.LastId >= Row.StartId;

    public SequenceSettings GetSettings(bool alreadyExisted) =>
        new(Row.StartId, Row.Step, RowWithEffectiveLastId.LastId, Row.IdempotencyKeyRetentionMs, alreadyExisted);
}
