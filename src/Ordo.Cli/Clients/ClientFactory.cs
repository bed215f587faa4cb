using System.Security.Cryptography.X509Certificates;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Shared;

namespace Ordo.Cli.Clients;

/// <summary>Creates the clients of all commands.</summary>
/// <remarks>
/// Credentials come from environment variables, because other users of the machine can see command-line arguments.
/// </remarks>
internal static class ClientFactory
{
    private const string TokenVariable = "ORDO_TOKEN";
    private const string CertificateVariable = "ORDO_CERTIFICATE";
    private const string CertificateKeyVariable = "ORDO_CERTIFICATE_KEY";

    /// <summary>
    /// How long a command keeps trying to connect while no server accepts the connection. The time is long enough for a
    /// member that was just started to open its port.
    /// </summary>
    private static readonly TimeSpan UnreachableTimeout = TimeSpan.FromSeconds(0.6);

    // A member that cannot reach a quorum returns an error after 5 seconds. StallTimeout is slightly longer, so that
    // the user sees that error instead of a timeout. CallTimeout leaves time to try a second member as well.
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(5.5);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMilliseconds(100);

    public static string? Token => Environment.GetEnvironmentVariable(TokenVariable)?.Trim();

    private static string? CertificatePath => Environment.GetEnvironmentVariable(CertificateVariable);

    private static string? CertificateKeyPath => Environment.GetEnvironmentVariable(CertificateKeyVariable);

    /// <summary>Returns a connected client for a command that makes a few calls.</summary>
    /// <remarks>
    /// A client session is a record that the cluster keeps to deduplicate retries. This client opens no sessions, so a
    /// killed command leaves none behind. Commands also keep working when the cluster has reached its session limit.
    /// </remarks>
    /// <exception cref="OrdoException">No member is reachable, or the credentials are invalid.</exception>
    public static async Task<OrdoClient> ConnectAsync(IReadOnlyList<ApiServerAddress> servers)
    {
        var client = CreateForCommand(servers);
        try
        {
            await ConnectAsync(client, servers);
            return client;
        }
        catch
        {
            client.Dispose();
            throw;
        }
    }

    /// <summary>Connects a client, or fails quickly if no server listens.</summary>
    /// <exception cref="OrdoException">No member is reachable, or the credentials are invalid.</exception>
    public static async Task ConnectAsync(
        OrdoClient client,
        IReadOnlyList<ApiServerAddress> servers,
        CancellationToken stop = default
    )
    {
        try
        {
            await client.ConnectAsync(UnreachableTimeout, stop);
        }
        catch (OrdoUnavailableException failure) when (!servers.Any(server => server.UsesTls))
        {
            throw new OrdoUnavailableException(
                $"{failure.Message} Start a cluster with 'ordo up', or name one with --server.",
                failure
            );
        }
    }

    /// <summary>
    /// Creates a client for a command that makes a few calls, but does not connect it. See
    /// <see cref="ConnectAsync(IReadOnlyList{ApiServerAddress})"/>.
    /// </summary>
    public static OrdoClient CreateForCommand(IReadOnlyList<ApiServerAddress> servers) =>
        Create(
            servers,
            new OrdoClientOptions
            {
                UseSessions = false,
                Timeout = CallTimeout,
                StallTimeout = StallTimeout,
                MaxBackoff = MaxBackoff,
            }
        );

    /// <summary>
    /// Creates a client with the library's default options. Demos and benchmarks use it to behave like a real
    /// application. Dispose of the client asynchronously, so that it closes its sessions in the cluster.
    /// </summary>
    public static OrdoClient CreateWithSessions(IReadOnlyList<ApiServerAddress> servers) =>
        Create(servers, new OrdoClientOptions());

    /// <summary>Loads the client certificate for a request that does not use the client library.</summary>
    public static X509Certificate2? LoadCertificate() =>
        CertificatePath is { Length: > 0 } path ? PemCertificate.Load(path, CertificateKeyPath) : null;

    private static OrdoClient Create(IReadOnlyList<ApiServerAddress> servers, OrdoClientOptions options)
    {
        options.Endpoints = [.. servers.Select(server => server.Url)];
        options.Token = Token;
        options.Certificate = CertificatePath;
        options.CertificateKey = CertificateKeyPath;
        try
        {
            return new OrdoClient(options);
        }
        catch (ArgumentException failure) when (options.Certificate is { Length: > 0 })
        {
            throw new CommandException(
                $"{CertificateVariable} and {CertificateKeyVariable} must be the paths of a certificate "
                    + "file and its private key file. "
                    + ClientErrors.GetMessage(failure),
                CommandException.UsageExitCode
            );
        }
    }
}
