using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Ordo.Client.Connections;

/// <summary>Connects to whichever address of a host name responds first. It is thread-safe.</summary>
/// <remarks>
/// A socket tries the addresses one after another, so a silent address uses up the whole timeout. This class overlaps
/// the attempts, as in RFC 8305 (Happy Eyeballs). It tries the address of the previous connection last, because a
/// caller usually reconnects after that address has failed.
/// </remarks>
internal sealed class HostConnector(TimeProvider clock)
{
    /// <summary>The delay between attempts that RFC 8305 recommends.</summary>
    public static readonly TimeSpan DefaultAttemptDelay = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<DnsEndPoint, IPAddress> _previousAddresses = new();

    /// <summary>How long an attempt may take before the next address is tried as well.</summary>
    public TimeSpan AttemptDelay { get; init; } = DefaultAttemptDelay;

    /// <summary>Returns a socket that is connected to one of the host's addresses.</summary>
    public async Task<Socket> ConnectSocketAsync(
        DnsEndPoint host,
        Func<Socket> createSocket,
        CancellationToken cancellationToken
    )
    {
        var addresses = await Dns.GetHostAddressesAsync(host.Host, cancellationToken).ConfigureAwait(false);
        return await ConnectAsync(host, addresses, OpenSocketAsync, cancellationToken).ConfigureAwait(false);

        async Task<Socket> OpenSocketAsync(IPEndPoint endPoint, CancellationToken attemptToken)
        {
            var socket = createSocket();
            try
            {
                await socket.ConnectAsync(endPoint, attemptToken).ConfigureAwait(false);
                return socket;
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        }
    }

    /// <summary>Returns the first connection that succeeds, or throws the most informative error.</summary>
    public async Task<TConnection> ConnectAsync<TConnection>(
        DnsEndPoint host,
        IPAddress[] addresses,
        Func<IPEndPoint, CancellationToken, Task<TConnection>> connect,
        CancellationToken cancellationToken
    )
        where TConnection : IDisposable
    {
        var untried = OrderAddresses(host, addresses);
        Dictionary<Task<TConnection>, IPAddress> pending = [];
        List<Task<TConnection>> failed = [];
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        while (untried.Count > 0 || pending.Count > 0)
        {
            if (untried.TryDequeue(out var address))
            {
                pending.Add(connect(new IPEndPoint(address, host.Port), race.Token), address);
            }

            var delay = untried.Count > 0 ? AttemptDelay : Timeout.InfiniteTimeSpan;
            Task anyResult = Task.WhenAny(pending.Keys).WaitAsync(delay, clock, CancellationToken.None);
            await anyResult.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (pending.Keys.FirstOrDefault(attempt => attempt.IsCompleted) is not { } completed)
            {
                continue;
            }

            pending.Remove(completed, out address);
            if (completed.IsCompletedSuccessfully)
            {
                _previousAddresses[host] = address!;
                await AbandonAsync(pending.Keys.Concat(failed), race).ConfigureAwait(false);
                return await completed.ConfigureAwait(false);
            }

            failed.Add(completed);
        }

        var mostInformative = failed.MaxBy(RateFailure) ?? throw new SocketException((int)SocketError.HostNotFound);
        return await mostInformative.ConfigureAwait(false);
    }

    /// <summary>Cancels the attempts that have lost a race, and closes those that succeed anyway.</summary>
    public static async Task AbandonAsync<TConnection>(
        IEnumerable<Task<TConnection>> attempts,
        CancellationTokenSource race
    )
        where TConnection : IDisposable
    {
        await race.CancelAsync().ConfigureAwait(false);
        foreach (var attempt in attempts)
        {
            await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (attempt.IsCompletedSuccessfully)
            {
                (await attempt.ConfigureAwait(false)).Dispose();
            }
        }
    }

    /// <summary>Rates how far an attempt got. An unused address must not hide a TLS error at another one.</summary>
    private static int RateFailure(Task attempt) =>
        attempt.Exception?.InnerException?.GetBaseException() switch
        {
            SocketException { SocketErrorCode: SocketError.AddressNotAvailable or SocketError.NetworkUnreachable } => 0,
            SocketException { SocketErrorCode: SocketError.ConnectionRefused or SocketError.HostUnreachable } => 1,
            _ => 2,
        };

    private Queue<IPAddress> OrderAddresses(DnsEndPoint host, IPAddress[] addresses)
    {
        var usable = addresses
            .Where(address => Socket.OSSupportsIPv6 || address.AddressFamily == AddressFamily.InterNetwork)
            .Distinct()
            .ToList();
        var first = _previousAddresses.TryGetValue(host, out var previous) ? usable.IndexOf(previous) + 1 : 0;
        return new Queue<IPAddress>(usable.Skip(first).Concat(usable.Take(first)));
    }
}
