namespace Ordo.Replication;

/// <summary>The member must stop, because an invariant is violated or its data directory cannot be used.</summary>
public sealed class MemberInvariantException(string message) : Exception(message);
