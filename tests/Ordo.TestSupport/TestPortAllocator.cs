using System.Net;
using System.Net.Sockets;

namespace Ordo.TestSupport;

/// <summary>
/// Ports on which nobody listens, below those that the system gives to outgoing connections. Each is given once: a test
/// program takes them from blocks that are its own as long as it lives, so that two which run at the same time never
/// meet.
/// </summary>
public static class TestPortAllocator
{
    /// <summary>Below it stand the published ports of many programs.</summary>
    private const int MinPort = 10_000;

    /// <summary>Linux gives 32768 and more to outgoing connections (ip_local_port_range).</summary>
    private const int MaxPortExclusive = 32_500;

    /// <summary>
    /// The most ports that one cluster or ring of the tests takes is 120; so 45 test programs have a block at the same
    /// time.
    /// </summary>
    private const int PortsPerBlock = 500;

    private const int PortBlockCount = (MaxPortExclusive - MinPort) / PortsPerBlock;

    private static readonly Lock AllocationLock = new();

    /// <summary>
    /// A file that is held open says to the others that its block is taken; the system closes it with this process,
    /// however that ends.
    /// </summary>
    private static readonly List<FileStream> PortBlockLockFiles = [];

    private static readonly string PortBlockLockDirectory = Path.Combine(
        Path.GetTempPath(),
        $"ordo-test-ports-{Environment.UserName}"
    );

    private static int _nextPort;
    private static int _portBlockEnd;
    private static int _nextPairedPort;
    private static int _pairedPortBlockEnd;

    /// <summary>A port for a listener of TCP.</summary>
    public static int AllocateTcp() => AllocateTcpRange(1);

    /// <summary>A port for UDP.</summary>
    public static int AllocateUdp() => Allocate(1, port => CanBind(SocketType.Dgram, ProtocolType.Udp, port));

    /// <summary>The first of so many ports in a row, at most 500, for listeners of TCP.</summary>
    public static int AllocateTcpRange(int count) => Allocate(count, IsTcpPortFree);

    /// <summary>
    /// The first of some ports in a row, each free together with the one so far below it: for servers with two ports at
    /// a fixed distance.
    /// </summary>
    public static int AllocateTwoTcpRangesAtDistance(int count, int distance)
    {
        lock (AllocationLock)
        {
            while (true)
            {
                if (_nextPairedPort + count > _pairedPortBlockEnd)
                {
                    _nextPairedPort = ClaimPortBlock(distance);
                    _pairedPortBlockEnd = _nextPairedPort + PortsPerBlock;
                }

                var first = _nextPairedPort;
                _nextPairedPort += count;
                if (Enumerable.Range(first, count).All(port => IsTcpPortFree(port) && IsTcpPortFree(port - distance)))
                {
                    return first;
                }
            }
        }
    }

    /// <summary>Whether a listener of TCP can be opened on a port, whatever address of this machine it takes.</summary>
    public static bool IsTcpPortFree(int port) => CanBind(SocketType.Stream, ProtocolType.Tcp, port);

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

    /// <param name="pairDistance">How far below it another block is to be claimed as well; 0 for none.</param>
    private static int ClaimPortBlock(int pairDistance = 0)
    {
        var start = Random.Shared.Next(PortBlockCount);
        for (var i = 0; i < PortBlockCount; i++)
        {
            var first = MinPort + ((start + i) % PortBlockCount * PortsPerBlock);
            if (
                first - pairDistance >= MinPort
                && TryClaimPortBlock(first)
                && (pairDistance == 0 || TryClaimPortBlock(first - pairDistance))
            )
            {
                return first; // One whose twin is taken stays claimed: there are enough.
            }
        }

        throw new InvalidOperationException(
            $"All blocks of ports from {MinPort} to {MaxPortExclusive} are taken; {PortBlockLockDirectory} has a file for each."
        );
    }

    private static bool TryClaimPortBlock(int first)
    {
        try
        {
            Directory.CreateDirectory(PortBlockLockDirectory);
            PortBlockLockFiles.Add(
                new FileStream(
                    Path.Combine(PortBlockLockDirectory, $"{first}"),
                    FileMode.OpenOrCreate,
                    FileAccess.ReadWrite,
                    FileShare.None
                )
            );
            return true;
        }
        catch (IOException)
        {
            return false; // Somebody has it.
        }
    }

    private static bool CanBind(SocketType type, ProtocolType protocol, int port)
    {
        // Without an address family it is one for IPv4 and IPv6, where there is both: whoever listens on any address of
        // the machine is in its way.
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
                socket.Listen(); // .NET binds with SO_REUSEADDR: only here is a port refused that another such socket is bound to.
            }

            return true;
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            return false;
        }
    }
}
