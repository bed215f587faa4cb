namespace Ordo.StateMachine;

/// <summary>
/// The kinds of records in the snapshot section for registers. Each register is followed by its other records in this
/// order, and each period by its entries and voids.
/// </summary>
internal enum RegisterRecordKind : byte
{
    Register = 1,
    NumberFormat = 2,
    Series = 3,
    PendingPurge = 4,
    RegisterPeriod = 5,
    IssuedNumber = 6,

    /// <summary>These records are written among the issued numbers of their period.</summary>
    NumberRange = 7,
    VoidedNumber = 8,
}
