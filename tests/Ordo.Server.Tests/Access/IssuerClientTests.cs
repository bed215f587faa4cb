using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Microsoft.IdentityModel.Tokens;
using Ordo.Server.Access;

namespace Ordo.Server.Tests.Access;

/// <summary>Tests how a member fetches the keys of an issuer, and how it explains a failure.</summary>
[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class IssuerClientTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Request_has_a_user_agent()
    {
        await using var issuer = await TestIssuer.StartAsync(TimeProvider.System);

        await new IssuerClient("", "").FetchKeysAsync(issuer.Url);

        Assert.StartsWith("Ordo/", issuer.LastUserAgent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Key_with_a_certificate_counts_once_toward_the_limit()
    {
        await using var issuer = await TestIssuer.StartAsync(TimeProvider.System);
        using var rsa = RSA.Create(2048);
        var request = new CertificateRequest("CN=signing", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        var parameters = rsa.ExportParameters(includePrivateParameters: false);

        issuer.KeySet = CreateKeySet(50);
        Assert.Contains(await new IssuerClient("", "").FetchKeysAsync(issuer.Url), key => key.KeyId == "50");
        issuer.KeySet = CreateKeySet(51);
        Assert.Contains("more than 50", await GetFailureAsync(issuer), StringComparison.Ordinal);

        string CreateKeySet(int count) =>
            new JsonObject { ["keys"] = new JsonArray([.. Enumerable.Range(1, count).Select(CreateKey)]) }.ToString();

        JsonNode CreateKey(int id) =>
            new JsonObject
            {
                ["kty"] = "RSA",
                ["kid"] = $"{id}",
                ["n"] = Base64UrlEncoder.Encode(parameters.Modulus),
                ["e"] = Base64UrlEncoder.Encode(parameters.Exponent),
                ["x5c"] = new JsonArray(Convert.ToBase64String(certificate.RawData)),
            };
    }

    [Fact]
    public async Task Failure_names_the_address_of_the_keys_and_no_unrelated_setting()
    {
        await using var issuer = await TestIssuer.StartAsync(TimeProvider.System);
        issuer.KeySet = "<html>";

        var failure = await GetFailureAsync(issuer);

        Assert.StartsWith($"GET {issuer.Url}/keys failed.", failure, StringComparison.Ordinal);
        Assert.DoesNotContain("access:", failure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Denial_explains_whether_a_token_was_sent()
    {
        await using var issuer = await TestIssuer.StartAsync(TimeProvider.System);
        issuer.StatusCode = 403;
        var path = _folder["token"];

        Assert.Contains("set access:issuerTokenFile", await GetFailureAsync(issuer), StringComparison.Ordinal);
        File.WriteAllText(path, issuer.Sign(claims => claims["iss"] = "https://other.example"));
        Assert.Contains("has sent no token", await GetFailureAsync(issuer, path), StringComparison.Ordinal);
        File.WriteAllText(path, issuer.Sign());
        Assert.Contains("has sent the token", await GetFailureAsync(issuer, path), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, null, 0, 0, null)]
    [InlineData(401, 403, 1, 1, null)]
    [InlineData(403, null, 1, 0, null)]
    [InlineData(null, 403, 0, 0, "Make the keys public.")]
    [InlineData(400, 403, 0, 0, "status 400.")]
    [InlineData(302, 403, 0, 0, "status 302.")]
    public async Task Token_goes_only_to_a_denying_issuer_and_to_the_denying_key_server_that_it_names(
        int? issuerStatus,
        int? keyServerStatus,
        int issuerTokenCount,
        int keyServerTokenCount,
        string? failure
    )
    {
        await using var issuer = await TestIssuer.StartAsync(TimeProvider.System);
        await using var keyServer = await TestIssuer.StartAsync(TimeProvider.System);
        issuer.OtherServerUrl = keyServer.Url;
        issuer.Denial = issuerStatus is null ? null : (issuerStatus.Value, "");
        keyServer.Denial = keyServerStatus is null ? null : (keyServerStatus.Value, "");
        File.WriteAllText(_folder["token"], issuer.Sign());

        if (failure is null)
        {
            Assert.Single(await new IssuerClient("", _folder["token"]).FetchKeysAsync(issuer.Url));
        }
        else
        {
            Assert.EndsWith(failure, await GetFailureAsync(issuer, _folder["token"]), StringComparison.Ordinal);
        }

        Assert.Equal(issuerTokenCount, issuer.PathsWithToken.Count);
        Assert.Equal(keyServerTokenCount, keyServer.PathsWithToken.Count);
    }

    [Fact]
    public async Task Token_goes_neither_to_a_bucket_that_denies_access_nor_after_a_redirect()
    {
        await using var issuer = await TestIssuer.StartAsync(TimeProvider.System);
        await using var other = await TestIssuer.StartAsync(TimeProvider.System);
        File.WriteAllText(_folder["token"], issuer.Sign());

        issuer.Denial = (403, """<?xml version="1.0"?><Error><Code>AccessDenied</Code></Error>""");
        Assert.EndsWith("status 403.", await GetFailureAsync(issuer, _folder["token"]), StringComparison.Ordinal);
        Assert.Empty(issuer.PathsWithToken);

        issuer.Denial = (401, "");
        issuer.StatusCode = 307;
        issuer.OtherServerUrl = other.Url;
        Assert.Contains("status 307.", await GetFailureAsync(issuer, _folder["token"]), StringComparison.Ordinal);
        Assert.Equal(0, other.RequestCount);
    }

    [Fact]
    public async Task Private_CA_is_trusted_only_if_it_is_configured()
    {
        using var ca = TestCertificates.CreateCa();
        using var otherCa = TestCertificates.CreateCa("Other CA");
        using var certificate = TestCertificates.IssueForMember(ca, "issuer");
        await using var issuer = await TestIssuer.StartAsync(TimeProvider.System, certificate);
        var path = _folder["ca.pem"];

        Assert.Contains("access:issuerCa", await GetFailureAsync(issuer), StringComparison.Ordinal);
        File.WriteAllText(path, otherCa.ExportCertificatePem());
        Assert.Contains("not trusted", await GetFailureAsync(issuer, caPath: path), StringComparison.Ordinal);
        File.WriteAllText(path, ca.ExportCertificatePem());
        Assert.Single(await new IssuerClient(path, "").FetchKeysAsync(issuer.Url));
    }

    [Theory]
    [InlineData("other.example", 1, "no certificate for this host name")]
    [InlineData("127.0.0.1", -1, "has expired")]
    public async Task Unsuitable_certificate_of_a_trusted_CA_is_rejected(string host, int daysLeft, string reason)
    {
        using var ca = TestCertificates.CreateCa();
        using var certificate = TestCertificates.Issue(ca, "issuer", host, [], DateTimeOffset.UtcNow.AddDays(daysLeft));
        await using var issuer = await TestIssuer.StartAsync(TimeProvider.System, certificate);
        File.WriteAllText(_folder["ca.pem"], ca.ExportCertificatePem());

        var failure = await GetFailureAsync(issuer, caPath: _folder["ca.pem"]);

        Assert.Contains(reason, failure, StringComparison.Ordinal);
    }

    private static async Task<string> GetFailureAsync(TestIssuer issuer, string tokenPath = "", string caPath = "")
    {
        var client = new IssuerClient(caPath, tokenPath);
        return (await Assert.ThrowsAsync<IOException>(() => client.FetchKeysAsync(issuer.Url))).Message;
    }
}
