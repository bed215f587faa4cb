using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.PrimarySequencer.Core;

internal static class IdServerNodeFactory
{
    /// <summary>Creates the state machine of one server.</summary>
    public static INode<Message> Create(
        OrderingProtocol protocol,
        IdServerNodeSettings settings,
        PersistedServerState? storedState
    ) =>
        protocol == OrderingProtocol.Primary
            ? new PrimaryBackupNode(settings, storedState)
            : new MulticastNode(settings, storedState);
}
