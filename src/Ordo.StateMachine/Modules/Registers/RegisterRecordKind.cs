namespace Ordo.StateMachine;

/// <summary>
/// The kinds of records in the snapshot section for registers, in the order in which they are written.
/// </summary>
internal enum RegisterRecordKind : byte
{
    Register = 1,
    NumberFormat = 2,
    RegisterPeriod = 3,
    IssuedNumber = 4,
    VoidedNumber = 5,

    /// <summary>These records are written among the issued numbers of their period.</summary>
    NumberRange = 6,
}
