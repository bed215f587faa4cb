using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Identifies a command by the member that first submitted it.</summary>
/// <remarks>
/// The state machine ignores a command whose origin it has already applied, so a member can safely resend a command. An
/// origin includes an incarnation, which is a counter that grows each time the member's process starts. The member
/// persists the new incarnation before it submits any command. It then numbers its commands 1, 2, 3 and so on.
/// </remarks>
public readonly record struct Origin(MemberId Member, ulong Incarnation, ulong CommandNumber)
{
    public bool IsValid => Member.Value is > 0 and <= MemberId.MaxValue && Incarnation > 0 && CommandNumber > 0;

    public override string ToString() => $"{Member}/{Incarnation}/{CommandNumber}";
}
