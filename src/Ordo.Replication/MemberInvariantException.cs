namespace Ordo.Replication;

/// <summary>A rule of the member does not hold: memory, disk or code is broken, and the member must stop.</summary>
public sealed class MemberInvariantException(string message) : Exception(message);
