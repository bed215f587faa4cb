using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Ordo.Fuzzer.Targets;

/// <summary>Runs a connection handler of the server without a network.</summary>
internal static class MemoryConnection
{
    /// <summary>The reads are small, so that many packets arrive in pieces.</summary>
    private const int ReadBytes = 64;

    /// <summary>Sends the bytes and closes the sending side. Returns all that the handler has written.</summary>
    public static async Task<byte[]> ExchangeAsync(byte[] sent, Func<ConnectionContext, Task> handler)
    {
        using var received = new MemoryStream();
        var options = new StreamPipeReaderOptions(bufferSize: ReadBytes, minimumReadSize: 1);
        var pipe = new DuplexPipe(PipeReader.Create(new MemoryStream(sent), options), PipeWriter.Create(received));
        await using var connection = new DefaultConnectionContext
        {
            Transport = pipe,
            RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, 1),
        };
        await handler(connection);
        await pipe.Input.CompleteAsync();
        await pipe.Output.CompleteAsync();
        return received.ToArray();
    }

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
