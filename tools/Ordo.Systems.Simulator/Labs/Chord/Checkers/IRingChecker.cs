namespace Ordo.Systems.Simulator.Labs.Chord.Checkers;

/// <summary>Checks an invariant that must hold once the ring has converged.</summary>
internal interface IRingChecker
{
    /// <summary>Returns a description of the violation, or null if the invariant holds.</summary>
    string? Validate(GlobalRingState ring);
}
