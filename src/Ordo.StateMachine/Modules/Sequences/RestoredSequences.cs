using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>Changes the sequences in the first state of a restored cluster.</summary>
public static class RestoredSequences
{
    /// <summary>Adds to <see cref="ISequencesView.AwaitedExports"/>.</summary>
    /// <remarks>
    /// This is not a logged command. Call it after <see cref="OrdoState.PrepareForRestoredCluster"/>.
    /// </remarks>
    /// <param name="exportIds">Texts without spaces.</param>
    public static void AwaitExports(OrdoState state, IEnumerable<string> exportIds) =>
        ((SequenceTable)state.Sequences).AwaitExports(exportIds);
}
