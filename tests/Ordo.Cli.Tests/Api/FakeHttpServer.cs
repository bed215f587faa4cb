using System.Net;
using System.Net.Sockets;
using System.Text;
using Ordo.Cli.Api;

namespace Ordo.Cli.Tests.Api;

/// <summary>
/// A server on a free port that answers one connection after the other as it was told, and then refuses.
/// </summary>
internal sealed class FakeHttpServer : IDisposable
{
    /// <summary>Stands for a connection that is closed when the request was read.</summary>
    public const string CloseWithoutResponseMarker = "";

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly List<string> _requests = [];
    private readonly Task _serveTask;

    /// <summary>Starts to listen.</summary>
    public FakeHttpServer(params string[] responses)
    {
        _listener.Start();
        Address = new ApiServerAddress("127.0.0.1", ((IPEndPoint)_listener.LocalEndpoint).Port);
        _serveTask = Task.Run(() => ServeAsync(responses));
    }

    /// <summary>Where it listens.</summary>
    public ApiServerAddress Address { get; }

    /// <summary>The requests it read, as they came.</summary>
    public IReadOnlyList<string> ReceivedRequests
    {
        get
        {
            _serveTask.Wait(TimeSpan.FromSeconds(30));
            return _requests;
        }
    }

    /// <summary>A whole answer with a JSON body.</summary>
    public static string FormatRawJsonResponse(int status, string json) =>
        $"HTTP/1.1 {status} X\r\nContent-Length: {json.Length}\r\n\r\n{json}";

    /// <inheritdoc/>
    public void Dispose() => _listener.Dispose();

    private async Task ServeAsync(string[] responses)
    {
        foreach (var response in responses)
        {
            using var client = await _listener.AcceptTcpClientAsync();
            var stream = client.GetStream();
            var received = new byte[4096];
            var length = 0;
            while (!Encoding.ASCII.GetString(received, 0, length).Contains("\r\n\r\n", StringComparison.Ordinal))
            {
                length += await stream.ReadAsync(received.AsMemory(length));
            }

            _requests.Add(Encoding.ASCII.GetString(received, 0, length));
            await stream.WriteAsync(Encoding.ASCII.GetBytes(response));
        }

        _listener.Stop();
    }
}
