namespace Ordo.Replication;

/// <summary>
/// The member must stop, because an invariant is violated, its data directory cannot be used, or it lacks memory.
/// </summary>
public sealed class MemberInvariantException(string message) : Exception(message);
