using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Ordo.Server.Options;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Metrics;

/// <summary>
/// Two members with a certificate, which share one process here as they do under <c>ordo up</c>. They know of each
/// other.
/// </summary>
public sealed class WatchedMembers : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly Cluster _cluster;
    private readonly HttpClient _client;

    public WatchedMembers()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (
            new CertificateRequest("CN=ordo", key, HashAlgorithmName.SHA256),
            new SubjectAlternativeNameBuilder()
        );
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), Expires);
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { certificate },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        _client = new HttpClient(
            new SocketsHttpHandler
            {
                SslOptions = new SslClientAuthenticationOptions { CertificateChainPolicy = trust },
            }
        );
        File.WriteAllText(_folder["certificate.pem"], certificate.ExportCertificatePem());
        File.WriteAllText(_folder["key.pem"], key.ExportPkcs8PrivateKeyPem());
        _cluster = new Cluster(2)
        {
            With = options => options with { Tls = new TlsFiles(_folder["certificate.pem"], _folder["key.pem"], "") },
        };
    }

    public DateTimeOffset Expires { get; } = new(DateTimeOffset.UtcNow.Year + 1, 1, 2, 3, 4, 5, TimeSpan.Zero);

    public async ValueTask InitializeAsync()
    {
        await Task.WhenAll(_cluster.StartAsync(1), _cluster.StartAsync(2));
        using var answer = await _client.PostAsync(
            AddressOf(1, "/v1/sequences/mine/next"),
            content: null,
            TestContext.Current.CancellationToken
        );
        answer.EnsureSuccessStatusCode();
        await Until.TrueAsync("member 2 told that it has everything", async () =>
            (await LinesAsync(1)).Contains("ordo_lag_entries{member=\"2\"} 0")
        );
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _cluster.DisposeAsync();
        _folder.Dispose();
    }

    public async Task<string[]> LinesAsync(int member) =>
        (await _client.GetStringAsync(AddressOf(member, "/metrics"), TestContext.Current.CancellationToken)).Split(
            '\n',
            StringSplitOptions.RemoveEmptyEntries
        );

    private Uri AddressOf(int member, string path) =>
        new($"https://127.0.0.1:{_cluster.Members[member - 1].ApiPort}{path}");
}

public sealed partial class MembersMetricsTests(WatchedMembers members) : IClassFixture<WatchedMembers>
{
    [Fact]
    public async Task Each_member_shows_itself_alone_and_the_other_as_it_told()
    {
        var (first, second) = (await members.LinesAsync(1), await members.LinesAsync(2));
        Assert.Single(first, line =>
            line.StartsWith("ordo_role{", StringComparison.Ordinal) && line.EndsWith(" 1", StringComparison.Ordinal)
        );
        Assert.DoesNotContain(first, line =>
            line.StartsWith("ordo_lag_entries{member=\"1\"}", StringComparison.Ordinal)
        );
        Assert.Single(first, line =>
            line.StartsWith("http_server_request_duration_seconds_count", StringComparison.Ordinal)
            && line.Contains("/next", StringComparison.Ordinal)
        );
        Assert.DoesNotContain(second, line => line.Contains("/next", StringComparison.Ordinal));
        Assert.Contains("ordo_request_duration_seconds_count{operation=\"next\"} 1", first);
        Assert.Contains($"ordo_certificate_expiry_seconds {members.Expires.ToUnixTimeSeconds()}", first);
    }

    /// <summary>
    /// Dashboards, alerts and scripts of users name these: a figure may come, but none may go or become another.
    /// </summary>
    [Theory]
    [InlineData("docs/OPERATIONS.md", 40)]
    [InlineData("deploy/alerts.yml", 12)]
    [InlineData("deploy/grafana.json", 18)]
    public async Task Every_figure_that_is_named_is_there(string file, int least)
    {
        var lines = await members.LinesAsync(1);
        var given = lines
            .SelectMany(line => Name().Matches(line).Select(match => match.Value))
            .ToHashSet(StringComparer.Ordinal);
        var text = await File.ReadAllTextAsync(
            Path.Combine(Repository.Root, file),
            TestContext.Current.CancellationToken
        );
        var named = Name().Matches(text).Select(match => match.Value).Distinct(StringComparer.Ordinal).ToList();
        Assert.InRange(named.Count, least, 200);
        Assert.Empty(named.Except(given));
    }

    // Names of metrics, and of labels that are written like them.
    [GeneratedRegex(
        @"\b(ordo|process|dotnet|http)_[a-z_]+[a-z]\b",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: Patterns.LimitMs
    )]
    private static partial Regex Name();
}
