namespace Ordo.StateMachine;

/// <summary>A sequence has issued new IDs or document numbers.</summary>
public sealed record IdsIssued(string SequenceName, int Count) : StateEvent;
