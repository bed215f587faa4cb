using System.Net.Sockets;
using System.Text;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Workers.Tcp;

/// <summary>Sends numbers to a prime server one at a time over one connection, and prints the responses.</summary>
internal static class PrimeClient
{
    /// <summary>
    /// The numbers to test if the user specifies none. The original course project's client uses the same numbers.
    /// </summary>
    public static IReadOnlyList<long> DefaultNumbers { get; } =
    [
        15492781,
        15492787,
        15492803,
        15492811,
        15492810,
        15492833,
        15492859,
        15502547,
        15520301,
        15527509,
        15522343,
        1550784,
    ];

    /// <summary>
    /// The idle time before TCP keep-alive probes start. The probes detect a dead machine even if the user has
    /// chosen a long response timeout.
    /// </summary>
    private const int KeepAliveIdleSeconds = 5;

    /// <summary>
    /// How long to wait for a connection. The operating system alone would retry an unreachable host for minutes.
    /// </summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    private const int MaxResponseBytes = 1024; // The course project's clients have the same limit.

    /// <summary>
    /// How long to wait for more bytes after receiving unexpected text, such as an error message. If none arrive, the
    /// client treats the response as complete.
    /// </summary>
    private static readonly TimeSpan ResponseIdleTimeout = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// How long to wait for more bytes after receiving the start of a known response, such as "is not".
    /// </summary>
    private static readonly TimeSpan PartialResponseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Tests all numbers and prints the results.</summary>
    /// <returns>False if the server was unreachable or disconnected.</returns>
    /// <exception cref="CommandException">The server did not respond within the timeout.</exception>
    public static async Task<bool> RunAsync(
        HostAndPort server,
        IReadOnlyList<long> numbers,
        TextWriter output,
        TimeSpan responseTimeout
    )
    {
        try
        {
            using var socket = await ConnectAsync(server);
            output.WriteLine($"Connected to {PythonAddressFormatter.Format(server.Host, server.Port)}");
            foreach (var number in numbers)
            {
                var response = await QueryWithTimeoutAsync(socket, number, responseTimeout);
                output.WriteLine(
                    response.StartsWith($"{number} ", StringComparison.Ordinal) ? response : $"{number} {response}"
                );
            }

            output.WriteLine("Completed");
            return true;
        }
        catch (Exception failure)
            when (failure is SocketException or OperationCanceledException or EndOfStreamException)
        {
            output.WriteLine("Server is unavaliable"); // The course project's client has the same misspelling.
            return false;
        }
    }

    private static async Task<Socket> ConnectAsync(HostAndPort server)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, optionValue: true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveIdleSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 1);
            using var timeout = new CancellationTokenSource(ConnectTimeout);
            await socket.ConnectAsync(server.Host, server.Port, timeout.Token);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static async Task<string> QueryWithTimeoutAsync(Socket socket, long number, TimeSpan timeout)
    {
        using var cancellation = new CancellationTokenSource(timeout);
        try
        {
            return await QueryPrimalityAsync(socket, number, cancellation.Token);
        }
        catch (OperationCanceledException)
        {
            throw new CommandException(
                $"The server sent no result for {number} within {timeout.TotalSeconds} s. All of its workers may be "
                    + "busy. Try again, or raise --timeout."
            );
        }
    }

    /// <summary>
    /// Sends a number and returns the server's response. The response does not have to end with a newline.
    /// </summary>
    private static async Task<string> QueryPrimalityAsync(Socket socket, long number, CancellationToken cancellation)
    {
        await socket.SendAsync(Encoding.ASCII.GetBytes($"{number}"), cancellation);
        var buffer = new byte[MaxResponseBytes];
        var (length, text) = (0, "");
        do
        {
            var bytesRead = await socket.ReceiveAsync(buffer.AsMemory(length), cancellation);
            if (bytesRead == 0)
            {
                throw new EndOfStreamException($"The server disconnected before sending the result for {number}.");
            }

            length += bytesRead;
            // The data may start with the newline that ended the previous response.
            text = Encoding.UTF8.GetString(buffer, 0, length).Trim();
        } while (length < MaxResponseBytes && WaitIfResponseIncomplete(socket, number, text));
        return LineSanitizer.Sanitize(text);
    }

    /// <summary>
    /// Returns whether the caller should read more of the response. If the text so far looks incomplete, this method
    /// may wait to see whether more bytes arrive.
    /// </summary>
    private static bool WaitIfResponseIncomplete(Socket socket, long number, string text)
    {
        if (text.Length == 0)
        {
            return true;
        }

        if (text.EndsWith(" prime", StringComparison.Ordinal))
        {
            return false;
        }

        string[] knownResponses = ["is prime", "is not prime", $"{number} is prime", $"{number} is not prime"];
        var isTruncated = knownResponses.Any(response => response.StartsWith(text, StringComparison.Ordinal));
        return socket.Poll(isTruncated ? PartialResponseTimeout : ResponseIdleTimeout, SelectMode.SelectRead);
    }
}
