using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace Ordo.Server.Access;

/// <summary>Fetches the signing keys of an issuer, as OpenID Connect Discovery 1.0 describes.</summary>
/// <remarks>Each fetch reads both files again, so they can be replaced while the member runs.</remarks>
/// <param name="caPath">A file with additional CAs, or empty.</param>
/// <param name="tokenPath">A file with a JWT for an issuer that requires one, such as Kubernetes, or empty.</param>
internal sealed class IssuerClient(string caPath, string tokenPath)
{
    private const int MaxDocumentBytes = 1 << 20;

    /// <summary>A forged token without a key ID is checked against every key.</summary>
    private const int MaxKeys = 50;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    public static bool IsValidIssuer(string issuer) =>
        Uri.TryCreate(issuer, UriKind.Absolute, out var url)
        && url
            is ({ Scheme: "https" } or { Scheme: "http", IsLoopback: true })
                and { Query: "", Fragment: "", UserInfo: "" }
        && issuer == issuer.Trim();

    public async Task<ICollection<SecurityKey>> FetchKeysAsync(string issuer)
    {
        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, chain, errors) => IsTrusted(chain, errors);
        using var http = new HttpClient(handler)
        {
            Timeout = RequestTimeout,
            MaxResponseContentBufferSize = MaxDocumentBytes,
        };
        if (await ReadTokenAsync(issuer) is { } token)
        {
            http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        }

        var configuration = await OpenIdConnectConfigurationRetriever.GetAsync(
            $"{issuer.TrimEnd('/')}/.well-known/openid-configuration",
            new DocumentRetriever(http, new Uri(issuer)),
            CancellationToken.None
        );
        if (configuration.Issuer != issuer)
        {
            throw new InvalidDataException($"The issuer calls itself '{configuration.Issuer}'. Bind that exact URL.");
        }

        return configuration.SigningKeys.Count <= MaxKeys
            ? configuration.SigningKeys
            : throw new InvalidDataException($"The issuer has more than {MaxKeys} signing keys.");
    }

    /// <summary>Returns the token only to its own issuer. Any other could use it to impersonate this member.</summary>
    private async Task<string?> ReadTokenAsync(string issuer)
    {
        try
        {
            var token = tokenPath.Length == 0 ? null : (await File.ReadAllTextAsync(tokenPath)).Trim();
            return token is not null && new JsonWebToken(token).Issuer == issuer ? token : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // Other issuers must keep working. One that needs the token rejects the request, which is logged.
            return null;
        }
    }

    private bool IsTrusted(X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors != SslPolicyErrors.RemoteCertificateChainErrors || chain is null || caPath.Length == 0)
        {
            return errors == SslPolicyErrors.None;
        }

        using var custom = new X509Chain { ChainPolicy = chain.ChainPolicy.Clone() };
        custom.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        custom.ChainPolicy.CustomTrustStore.ImportFromPemFile(caPath);
        return custom.Build(chain.ChainElements[0].Certificate);
    }

    /// <summary>Requires TLS, unless both the issuer and the document are on a loopback address.</summary>
    private sealed class DocumentRetriever(HttpClient http, Uri issuer) : IDocumentRetriever
    {
        public async Task<string> GetDocumentAsync(string address, CancellationToken cancel)
        {
            var url = new Uri(address);
            var isLocal = issuer.Scheme == Uri.UriSchemeHttp && url.IsLoopback;
            if (url.Scheme != Uri.UriSchemeHttps && !isLocal)
            {
                throw new InvalidDataException($"The keys at {url} are not protected by TLS.");
            }

            using var response = await http.GetAsync(url, cancel);
            return response.IsSuccessStatusCode
                ? await response.Content.ReadAsStringAsync(cancel)
                : throw new HttpRequestException($"{url} responded with status {(int)response.StatusCode}.");
        }
    }
}
