using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Identifies a command by the member that first submitted it.</summary>
/// <remarks>
/// The state applies each origin only once, so a member can safely send a command again. A member persists a higher
/// incarnation at each start, before it submits a command. Within an incarnation, it numbers its commands consecutively
/// from 1.
/// </remarks>
public readonly record struct Origin(MemberId Member, ulong Incarnation, ulong CommandNumber)
{
    public bool IsValid => Member.Value is > 0 and <= MemberId.MaxValue && Incarnation > 0 && CommandNumber > 0;

    public override string ToString() => $"{Member}/{Incarnation}/{CommandNumber}";
}
