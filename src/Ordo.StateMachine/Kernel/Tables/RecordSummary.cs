namespace Ordo.StateMachine;

/// <summary>What one or more records of the same owner contribute to the content hash and to the quota usage.</summary>
internal readonly record struct RecordSummary(ulong HashSum, Charge Charge);
