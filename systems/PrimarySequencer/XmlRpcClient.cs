using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Xml;

namespace Ordo.Systems.PrimarySequencer;

/// <summary>Calls an XML-RPC server.</summary>
internal sealed class XmlRpcClient(Uri server) : IDisposable
{
    private readonly Uri _endpoint = new(server, "/RPC2");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false })
    {
        MaxResponseContentBufferSize = XmlRpc.MaxBodyBytes,
        Timeout = Timeout.InfiniteTimeSpan,
    };

    /// <exception cref="XmlRpcFaultException">The server responded with a fault.</exception>
    /// <exception cref="IOException">No valid response came in time. The call may have taken effect.</exception>
    public async Task<object?> CallAsync(XmlRpcCall call, TimeSpan timeout, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(timeout);
        using var content = new ByteArrayContent(XmlRpc.WriteCall(call));
        content.Headers.ContentType = new MediaTypeHeaderValue(XmlRpc.ContentType);
        try
        {
            using var response = await _http.PostAsync(_endpoint, content, deadline.Token);
            response.EnsureSuccessStatusCode();
            return XmlRpc.ReadResponse(await response.Content.ReadAsByteArrayAsync(deadline.Token));
        }
        catch (OperationCanceledException error) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException($"There was no response within {timeout.TotalSeconds} seconds.", error);
        }
        catch (Exception error) when (error is HttpRequestException or XmlException or SocketException)
        {
            throw new IOException(error.Message, error);
        }
    }

    public void Dispose() => _http.Dispose();
}
