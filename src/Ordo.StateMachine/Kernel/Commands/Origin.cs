using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Who submitted a command first. The state applies each origin once (INVARIANTS 12).</summary>
/// <remarks>
/// A member raises its boot number durably before each start, and counts its commands within a boot from 1 without
/// gaps.
/// </remarks>
public readonly record struct Origin(MemberId Member, ulong Incarnation, ulong CommandNumber)
{
    public bool IsValid => Member.Value is > 0 and <= MemberId.MaxValue && Incarnation > 0 && CommandNumber > 0;

    public override string ToString() => $"{Member}/{Incarnation}/{CommandNumber}";
}
