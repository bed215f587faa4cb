using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Google.Protobuf;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Makes gRPC calls over a blocking socket, without the thread pool. The first call connects.</summary>
/// <remarks>
/// A member sends a reply message only if the call has succeeded. The renewer treats all failures alike, so it does not
/// need the gRPC status.
/// </remarks>
internal sealed class NetworkLeaseConnection(
    Uri address,
    IPEndPoint endPoint,
    string clusterId,
    ClientSettings settings
) : ILeaseConnection
{
    /// <summary>A gRPC message starts with a compression flag and a 32-bit length.</summary>
    private const int MessagePrefixBytes = 5;

    private readonly Socket _socket = new(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
    {
        NoDelay = true,
    };
    private Stream? _stream;
    private BlockingHttp2Client? _http;

    public Cluster GetCluster(CancellationToken cancellationToken) =>
        Call("/ordo.v1.ClusterService/GetCluster", new GetClusterRequest(), Cluster.Parser, cancellationToken);

    public BatchKeepAliveResponse KeepAlive(BatchKeepAliveRequest request, CancellationToken cancellationToken) =>
        Call("/ordo.v1.LeaseService/BatchKeepAlive", request, BatchKeepAliveResponse.Parser, cancellationToken);

    public void Dispose()
    {
        _stream?.Dispose();
        _socket.Dispose();
    }

    private static byte[] AddPrefix(byte[] message)
    {
        var prefix = new byte[MessagePrefixBytes];
        BinaryPrimitives.WriteInt32BigEndian(prefix.AsSpan(1), message.Length);
        return [.. prefix, .. message];
    }

    private static ReadOnlySpan<byte> RemovePrefix(ReadOnlySpan<byte> body)
    {
        var length = body.Length - MessagePrefixBytes;
        var isOneMessage = length >= 0 && body[0] == 0 && BinaryPrimitives.ReadInt32BigEndian(body[1..]) == length;
        return isOneMessage ? body[MessagePrefixBytes..] : throw new IOException("The member replied with an error.");
    }

    private TReply Call<TReply>(
        string path,
        IMessage request,
        MessageParser<TReply> parser,
        CancellationToken cancellationToken
    )
        where TReply : IMessage<TReply>
    {
        // Closing the socket interrupts a blocked operation.
        using var registration = cancellationToken.Register(_socket.Dispose);
        try
        {
            _http ??= new BlockingHttp2Client(Connect());
            var body = _http.Send(GetHeaders(path), AddPrefix(request.ToByteArray()));
            return parser.ParseFrom(RemovePrefix(body));
        }
        catch (Exception failure)
        {
            var reason = cancellationToken.IsCancellationRequested ? "No reply arrived in time." : failure.Message;
            throw new IOException($"{endPoint}: {reason}", failure);
        }
    }

    private Stream Connect()
    {
        _socket.Connect(endPoint);
        _stream = new NetworkStream(_socket);
        if (address.Scheme == Uri.UriSchemeHttps)
        {
            var tls = new SslStream(_stream);
            _stream = tls;
            tls.AuthenticateAsClient(
                new SslClientAuthenticationOptions
                {
                    TargetHost = address.IdnHost,
                    ApplicationProtocols = [SslApplicationProtocol.Http2],
                    CertificateChainPolicy = settings.TrustPolicy?.Clone(),
                    ClientCertificates = settings.ClientCertificate is { } certificate ? [certificate] : null,
                }
            );
        }

        return _stream;
    }

    private IEnumerable<(string Name, string Value)> GetHeaders(string path)
    {
        var host = address.HostNameType == UriHostNameType.IPv6 ? address.Host : address.IdnHost;
        yield return (":method", "POST");
        yield return (":scheme", address.Scheme);
        yield return (":authority", address.IsDefaultPort ? host : $"{host}:{address.Port}");
        yield return (":path", path);
        yield return ("content-type", "application/grpc");
        yield return ("te", "trailers");
        yield return (MemberChannel.ClusterIdHeader, clusterId);
        if (settings.Token?.GetLatest() is { } token)
        {
            yield return ("authorization", $"Bearer {token}");
        }
    }
}
