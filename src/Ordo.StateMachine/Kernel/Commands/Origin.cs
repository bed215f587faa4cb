using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Identifies a command by the member that first submitted it.</summary>
/// <remarks>
/// The state machine ignores a command whose origin it has already applied, so a member can safely send a command
/// again. The incarnation identifies one process start of the member. At each start, the member persists a higher
/// incarnation before it submits a command, and then numbers its commands consecutively from 1.
/// </remarks>
public readonly record struct Origin(MemberId Member, ulong Incarnation, ulong CommandNumber)
{
    public bool IsValid => Member.Value is > 0 and <= MemberId.MaxValue && Incarnation > 0 && CommandNumber > 0;

    public override string ToString() => $"{Member}/{Incarnation}/{CommandNumber}";
}
