using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>
/// Who reads a member's state for others. The functions run in the member's loop: they must be quick.
/// </summary>
internal interface IStateReader
{
    /// <summary>Reads the state: as it is here, or covering everything acknowledged anywhere before.</summary>
    Task<ReadOutcome<T>> ReadAsync<T>(Func<OrdoState, T> read, bool local, TimeSpan timeout);

    /// <summary>The same, and again whenever what has this name changes, until there is a value.</summary>
    /// <remarks>This is how readers of topics wait: one that finds nothing costs nobody anything until then. The
    /// deadline is that of the first read; the wait ends by its token.</remarks>
    Task<ReadOutcome<T>> WaitForValueAsync<T>(
        string name,
        Func<OrdoState, T?> read,
        bool local,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
        where T : class;
}
