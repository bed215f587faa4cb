namespace Ordo.Systems.Shared.Core;

/// <summary>The sender or receiver of a message: a configured node, or one request of a client.</summary>
/// <param name="Number">The node's number, or a number that the host assigned to the request.</param>
/// <param name="IsClient">Whether this is a client request. Such an address is valid until the node restarts.</param>
internal readonly record struct Address(long Number, bool IsClient)
{
    /// <summary>
    /// The address of the host process. A node sends messages here to report to its own host. Client requests are
    /// numbered from 1, so this address can use client number 0.
    /// </summary>
    public static Address HostProcess => ForClient(0);

    public static Address ForNode(int number) => new(number, IsClient: false);

    public static Address ForClient(long number) => new(number, IsClient: true);

    public override string ToString() => IsClient ? $"client {Number}" : $"node {Number}";
}
