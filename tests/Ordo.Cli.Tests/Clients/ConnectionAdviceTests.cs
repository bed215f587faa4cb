using System.Net.Sockets;
using System.Security.Authentication;
using Ordo.Cli.Clients;
using Ordo.Client;

namespace Ordo.Cli.Tests.Clients;

/// <summary>Tests the advice for a command that cannot connect with a client certificate.</summary>
public sealed class ConnectionAdviceTests
{
    [Fact]
    public void Closed_connection_points_to_the_client_certificate()
    {
        Exception[] causes =
        [
            new IOException(),
            new ObjectDisposedException("SslStream"),
            new SocketException((int)SocketError.ConnectionReset),
            // HttpClient gives no inner exception if a new connection closes before its first request.
            new HttpRequestException(),
        ];

        Assert.All(causes, cause => Assert.Contains("'shop.pem'", GetAdvice(cause), StringComparison.Ordinal));
    }

    [Fact]
    public void Absent_or_untrusted_member_does_not_point_to_the_client_certificate()
    {
        Exception?[] causes =
        [
            new SocketException((int)SocketError.ConnectionRefused),
            new AuthenticationException(),
            new TimeoutException(),
            null,
        ];

        Assert.All(causes, cause => Assert.Null(GetAdvice(cause)));
    }

    private static string? GetAdvice(Exception? cause) =>
        ClientFactory.GetAdvice(
            new ConnectionSettings([new ApiServerAddress("member", 443, UsesTls: true)])
            {
                CertificatePath = "shop.pem",
            },
            new OrdoUnavailableException("No member is reachable.", cause)
        );
}
