using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Xml;

namespace Ordo.Classics.Primary;

/// <summary>Makes one call at a time to an XML-RPC server. The connection stays open if the server allows it.</summary>
internal sealed class XmlRpcClient(Uri server) : IDisposable
{
    private readonly Uri _endpoint = new(server, "/RPC2");
    private HttpClient _http = CreateHttpClient();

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
            if (response.Version == HttpVersion.Version10)
            {
                // Python's server speaks HTTP/1.0 and closes the connection without announcing it in a header.
                // HttpClient would try to reuse the closed connection, and the next call could fail.
                _http.Dispose();
                _http = CreateHttpClient();
            }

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

    private static HttpClient CreateHttpClient() =>
        new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false })
        {
            MaxResponseContentBufferSize = XmlRpc.MaxBodyBytes,
            Timeout = Timeout.InfiniteTimeSpan,
        };
}
