using System.Net.Sockets;
using System.Text;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Labs.Primes.Core;

namespace Ordo.Systems.Labs.Primes;

/// <summary>Sends numbers to a prime server one at a time over one connection, and prints the responses.</summary>
internal static class PrimeClient
{
    private const int ReceiveBufferSize = 64;

    /// <summary>The document's list of numbers.</summary>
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

    /// <summary>Tests all numbers and prints the results.</summary>
    /// <param name="timeout">How long to wait for the connection, and for each response.</param>
    /// <returns>False if the server was unreachable or disconnected.</returns>
    /// <exception cref="CommandException">The server did not respond in time, or is not a prime server.</exception>
    public static async Task<bool> RunAsync(
        HostAndPort server,
        IReadOnlyList<long> numbers,
        TextWriter output,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        try
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(server.Host, server.Port, cancellation).AsTask().WaitAsync(timeout, cancellation);
            output.WriteLine($"Connected to {PythonAddressFormatter.Format(server.Host, server.Port)}");
            foreach (var number in numbers)
            {
                var response = await QueryAsync(socket, number, cancellation).WaitAsync(timeout, cancellation);
                output.WriteLine($"{number} {response}");
            }

            output.WriteLine("Completed");
            return true;
        }
        catch (Exception failure) when (failure is SocketException or EndOfStreamException)
        {
            output.WriteLine("Server is unavaliable"); // The original client has the same misspelling.
            return false;
        }
        catch (TimeoutException)
        {
            throw new CommandException(
                $"The server sent no result within {timeout.TotalSeconds} s. It may be unreachable, or all of its "
                    + "workers may be busy. Try again, or raise --timeout."
            );
        }
    }

    /// <summary>Sends a number, and returns the response. TCP may deliver the response in pieces.</summary>
    public static async Task<string> QueryAsync(Socket socket, long number, CancellationToken cancellation)
    {
        await socket.SendAsync(Encoding.ASCII.GetBytes($"{number}"), cancellation);
        var buffer = new byte[ReceiveBufferSize];
        var response = "";
        while (!PrimeResponse.All.Contains(response))
        {
            var length = await socket.ReceiveAsync(buffer, cancellation);
            if (length == 0)
            {
                throw new EndOfStreamException($"The server disconnected before sending the result for {number}.");
            }

            response += Encoding.ASCII.GetString(buffer, 0, length);
            if (!PrimeResponse.All.Any(known => known.StartsWith(response, StringComparison.Ordinal)))
            {
                throw new CommandException(
                    $"Unexpected response '{LineSanitizer.Sanitize(response)}'. "
                        + "Check that the address belongs to a prime server."
                );
            }
        }

        return response;
    }
}
