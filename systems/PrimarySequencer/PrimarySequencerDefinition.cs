using Ordo.Systems.Shared;

namespace Ordo.Systems.PrimarySequencer;

/// <summary>Defines <c>ordo systems primary</c>.</summary>
internal static class PrimarySequencerDefinition
{
    public static ReferenceSystem Create() =>
        new(
            "primary",
            Document: 2,
            "A sequencer with primary-based total order broadcast.",
            PrimarySequencerCommands.Create,
            PrimarySequencerDemo.RunAsync
        );
}
