namespace Ordo.Systems.Labs.Chord.Protocol;

/// <summary>
/// The fixed strings of the document's protocol. The original client compares and prints them, so even their grammar
/// must not change.
/// </summary>
internal static class ProtocolStrings
{
    /// <summary>A registry's response to <c>connection_type</c>.</summary>
    public const string RegistryPeerType = "Registry";

    /// <summary>A node's response to <c>connection_type</c>.</summary>
    public const string NodePeerType = "Node";

    public const string KeyToRemoveNotFoundMessage = "the key you are trying to remove doesn't exists";

    /// <summary>The last line that a registry, node or interactive client prints.</summary>
    public const string ShuttingDownMessage = "Shutting down";

    public static string FormatNodeNotFound(int id) => $"The node {id} is not in the chord.";

    public static string FormatKeyFound(string key, int id) => $"True, {key} is saved in node {id}";

    public static string FormatKeyNotFound(string key, int id) => $"False, {key} does not exist in node {id}";
}
