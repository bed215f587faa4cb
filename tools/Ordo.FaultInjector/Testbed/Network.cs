namespace Ordo.FaultInjector;

/// <summary>A bridge that connects the network namespaces of the hosts. The clients use the bridge's address.</summary>
internal static class Network
{
    public const string ClientAddress = "10.0.0.100";

    private const string Bridge = "bridge0";

    public static async Task CreateAsync()
    {
        // Without a fixed MAC address, a bridge changes its address when links are added.
        await TestChildProcess.RunCheckedAsync(
            "ip",
            "link",
            "add",
            Bridge,
            "up",
            "address",
            "02:00:00:00:00:01",
            "type",
            "bridge"
        );
        await TestChildProcess.RunCheckedAsync("ip", "address", "add", $"{ClientAddress}/24", "dev", Bridge);
    }

    /// <summary>Creates a network namespace with the given address, and connects it to the bridge.</summary>
    public static Task AddHostAsync(string address, string linkName) =>
        TestChildProcess.RunCheckedAsync(
            "sh",
            "-ec",
            $"""
            ip netns add {address}
            ip link add {linkName} up master {Bridge} type veth peer name eth0 netns {address}
            ip -n {address} address add {address}/24 dev eth0
            ip -n {address} link set eth0 up
            ip -n {address} link set lo up
            """
        );

    /// <summary>Returns the option that makes <c>nsenter</c> run a program at an address.</summary>
    /// <remarks><c>ip netns exec</c> would also copy the mounts, which would keep every disk in use.</remarks>
    public static string NamespaceOption(string address) =>
        address == ClientAddress ? "--net=/proc/1/ns/net" : $"--net=/run/netns/{address}";

    /// <summary>Silently drops a percentage of the packets on some links while an action runs.</summary>
    public static async Task DropAsync(IEnumerable<(string From, string To)> links, int percent, Func<Task> meanwhile)
    {
        // The receiver drops the packets. A rule at the sender would report an error to the sending socket.
        var table = $"table ip fault{Guid.NewGuid():N}";
        var receivers = links.ToLookup(link => link.To, link => link.From);
        await Task.WhenAll(
            receivers.Select(senders =>
                RunNftAsync(
                    senders.Key,
                    $$"""
                    {{table}} {
                      chain input {
                        type filter hook input priority 0
                        ip saddr { {{string.Join(", ", senders)}} } numgen random mod 100 <= {{percent - 1}} drop
                      }
                    }
                    """
                )
            )
        );
        await meanwhile();
        await Task.WhenAll(receivers.Select(senders => RunNftAsync(senders.Key, $"delete {table}")));
    }

    private static Task RunNftAsync(string address, string script) =>
        TestChildProcess.RunCheckedAsync("nsenter", NamespaceOption(address), "nft", script);
}
