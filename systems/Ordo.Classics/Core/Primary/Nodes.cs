namespace Ordo.Classics.Core.Primary;

internal static class Nodes
{
    /// <summary>Creates the state machine of one server.</summary>
    public static INode<Message> Create(Protocol protocol, NodeSettings settings, ServerState? stored)
    {
        INode<Message> node =
            protocol == Protocol.Primary
                ? new PrimaryBackupNode(settings, stored)
                : new MulticastNode(settings, stored);
        return new JumpLimiter(node, settings.Number, stored);
    }
}
