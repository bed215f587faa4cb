namespace Ordo.StateMachine;

/// <summary>
/// The kinds of records in the snapshot section for registers. Each register is followed by its other records in this
/// order.
/// </summary>
internal enum RegisterRecordKind : byte
{
    Register = 1,
    NumberFormat = 2,
    Series = 3,
    RegisterPeriod = 4,
}
