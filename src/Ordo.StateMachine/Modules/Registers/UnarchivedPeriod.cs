namespace Ordo.StateMachine;

/// <summary>A period that has unarchived numbers in at least one series.</summary>
public sealed record UnarchivedPeriod(string Name, bool IsClosed);
