using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Embedded;

/// <summary>What the client in the same process asks of a member.</summary>
internal interface IInProcessMember : IStateReader
{
    int Id { get; }

    /// <summary>Whether asking again may be of use; not once it has stopped.</summary>
    bool CanRetryCalls { get; }

    /// <summary>Whether it has stopped for good.</summary>
    bool HasStopped { get; }

    /// <summary>Has a command ordered that was checked.</summary>
    Task<CommandOutcome> SubmitAsync(Command command, TimeSpan deadline);

    /// <summary>The cluster as it sees it; null before it is there.</summary>
    Task<ClusterStatus?> GetClusterStatusAsync();
}
