using Ordo.Systems.Shared;

namespace Ordo.Systems.Sequencer;

/// <summary>Defines <c>ordo systems sequencer</c>.</summary>
internal static class SequencerDefinition
{
    public static ReferenceSystem Create() =>
        new(
            "sequencer",
            Document: 1,
            "A fixed sequencer that broadcasts each ID to many servers.",
            SequencerCommands.Create,
            demo => new SequencerDemo(demo).RunAsync()
        );
}
