namespace Ordo.Chord.Legacy;

/// <summary>
/// The words that travel in the teaching ring, to the letter: existing programs compare and print them.
/// </summary>
internal static class LegacyProtocolStrings
{
    /// <summary>What a registry calls itself.</summary>
    public const string RegistryPeerType = "Registry";

    /// <summary>What a node calls itself.</summary>
    public const string NodePeerType = "Node";

    /// <summary>What a registry calls itself to the clients of the facade.</summary>
    public const string CompatibilityRegistryPeerType = "registry";

    /// <summary>The id that says that none was given.</summary>
    public const int NoNodeId = -1;

    /// <summary>Why none was given.</summary>
    public const string RingFullMessage = "The chord is currently full";

    /// <summary>Why nothing was removed.</summary>
    public const string KeyToRemoveNotFoundMessage = "the key you are trying to remove doesn't exists";

    /// <summary>The last line of a registry and of a node.</summary>
    public const string ShuttingDownMessage = "Shutting down";

    /// <summary>What a node calls itself to the clients of the facade.</summary>
    public static string FormatCompatibilityNodePeerType(int id) => $"node {id}";

    public static string FormatDeregistered(int id) => $"Node {id} was deleted successfully";

    public static string FormatNodeNotFound(int id) => $"The node {id} is not in the chord.";

    /// <summary>What a registry prints for each node that comes.</summary>
    public static string FormatIdAssigned(int id, int successor, int predecessor) =>
        $"assigned node_id={id}, successor_id={successor}, predecessor_id={predecessor}";

    public static string FormatKeyFound(string key, int id) => $"True, {key} is saved in node {id}";

    public static string FormatKeyNotFound(string key, int id) => $"False, {key} does not exist in node {id}";
}
