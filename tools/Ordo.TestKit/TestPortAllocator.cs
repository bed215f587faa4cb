using System.Net;
using System.Net.Sockets;

namespace Ordo.TestKit;

/// <summary>
/// Allocates free ports below the ephemeral range, each only once. A test process reserves blocks of ports for its
/// lifetime, so concurrent test processes never get the same port.
/// </summary>
public static class TestPortAllocator
{
    /// <summary>
    /// The lowest port to allocate. Lower ports are avoided because many programs use them by default.
    /// </summary>
    private const int MinPort = 10_000;

    /// <summary>
    /// The exclusive upper limit of the ports to allocate. It avoids the ports from 32768 upward, which Linux assigns
    /// to outgoing connections (ip_local_port_range).
    /// </summary>
    private const int MaxPortExclusive = 32_500;

    /// <summary>
    /// The number of ports that a test process reserves at a time. A block is large enough for any test cluster, and
    /// the port range holds 45 blocks.
    /// </summary>
    private const int PortsPerBlock = 500;

    /// <summary>The only port in the range that browsers refuse to use (Fetch Standard, "Port blocking").</summary>
    private const int PortBlockedByBrowsers = 10_080;

    private static readonly Lock AllocationLock = new();

    /// <summary>
    /// The open lock files that reserve this process's blocks. The operating system releases them when the process
    /// exits, even after a crash.
    /// </summary>
    private static readonly List<FileStream> PortBlockLockFiles = [];

    private static readonly string PortBlockLockDirectory = Path.Combine(
        Path.GetTempPath(),
        $"ordo-test-ports-{Environment.UserName}"
    );

    private static int _nextPort;
    private static int _portBlockEnd;

    public static int AllocateTcp() => AllocateTcpRange(1);

    public static int AllocateUdp() => Allocate(1, port => CanBind(SocketType.Dgram, ProtocolType.Udp, port));

    /// <summary>Allocates up to 500 consecutive TCP ports and returns the first.</summary>
    public static int AllocateTcpRange(int count) => Allocate(count, IsUsable);

    /// <summary>Returns whether a TCP port is free on all local addresses.</summary>
    public static bool IsTcpPortFree(int port) => CanBind(SocketType.Stream, ProtocolType.Tcp, port);

    private static bool IsUsable(int tcpPort) => tcpPort != PortBlockedByBrowsers && IsTcpPortFree(tcpPort);

    private static int Allocate(int count, Func<int, bool> isFree)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, PortsPerBlock);
        lock (AllocationLock)
        {
            while (true)
            {
                if (_nextPort + count > _portBlockEnd)
                {
                    _nextPort = ClaimPortBlock();
                    _portBlockEnd = _nextPort + PortsPerBlock;
                }

                var first = _nextPort;
                _nextPort += count;
                if (Enumerable.Range(first, count).All(isFree))
                {
                    return first;
                }
            }
        }
    }

    /// <summary>Reserves the lowest free block, and returns its first port.</summary>
    private static int ClaimPortBlock()
    {
        for (var first = MinPort; first < MaxPortExclusive; first += PortsPerBlock)
        {
            if (TryLockPortBlock(first) is { } lockFile)
            {
                PortBlockLockFiles.Add(lockFile);
                return first;
            }
        }

        throw CreateNoFreeBlockException();
    }

    /// <summary>Opens the lock file of a block. Returns null if the block is already reserved.</summary>
    private static FileStream? TryLockPortBlock(int first)
    {
        try
        {
            Directory.CreateDirectory(PortBlockLockDirectory);
            var path = Path.Combine(PortBlockLockDirectory, $"{first}");
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static InvalidOperationException CreateNoFreeBlockException() =>
        new(
            $"No port block from {MinPort} to {MaxPortExclusive} is free. "
                + $"Check which processes hold the lock files in {PortBlockLockDirectory}."
        );

    private static bool CanBind(SocketType type, ProtocolType protocol, int port)
    {
        // Without an address family, the socket is dual-stack if IPv6 is available. It therefore conflicts with a
        // listener on any local address.
        using var socket = new Socket(type, protocol);
        try
        {
            socket.Bind(
                new IPEndPoint(
                    socket.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Any : IPAddress.Any,
                    port
                )
            );
            if (type == SocketType.Stream)
            {
                // .NET binds with SO_REUSEADDR, so a conflict with another such socket may appear only in Listen.
                socket.Listen();
                if (OperatingSystem.IsLinux())
                {
                    // Closing is not enough, because a child that another test has just forked shares the socket.
                    socket.Shutdown(SocketShutdown.Both);
                }
            }

            return true;
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            return false;
        }
    }
}
