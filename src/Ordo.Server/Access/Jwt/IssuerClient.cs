using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;
using Ordo.Primitives;
using Ordo.Server.Options;

namespace Ordo.Server.Access;

/// <summary>Fetches the signing keys of an issuer, as OpenID Connect Discovery 1.0 describes.</summary>
/// <remarks>
/// Each fetch reads both files again, so they can be replaced while the member runs. Whoever gets the token can
/// impersonate this member. Each request is therefore sent without it first, and no redirect is followed.
/// </remarks>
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

    /// <summary>Returns the usable keys of an issuer, of which there is at least one.</summary>
    /// <exception cref="IOException">The fetch has failed. The message names the address and the reason.</exception>
    public async Task<ICollection<SecurityKey>> FetchKeysAsync(string issuer)
    {
        var discoveryUrl = new Uri($"{issuer.TrimEnd('/')}/.well-known/openid-configuration");
        var (keysUrl, issuerHasToken) = await FetchAsync(discoveryUrl, issuer, maySendToken: true, json =>
            ParseKeysUrl(json, issuer)
        );

        // Kubernetes serves its keys under another name than the issuer's, and requires the token for both documents.
        // A public document must not be able to direct the token to another server.
        var isSameServer = keysUrl.GetLeftPart(UriPartial.Authority) == discoveryUrl.GetLeftPart(UriPartial.Authority);
        var (keys, _) = await FetchAsync(keysUrl, issuer, maySendToken: isSameServer || issuerHasToken, ParseKeys);
        return keys;
    }

    /// <remarks>
    /// S3 and similar stores answer 403 for an object that is private or missing, with an XML document that has this
    /// element. They never accept the token.
    /// </remarks>
    private static async Task<bool> RequiresTokenAsync(HttpResponseMessage response) =>
        response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
        && (await response.Content.ReadAsByteArrayAsync()).AsSpan().IndexOf("<Error>"u8) < 0;

    private static Uri ParseKeysUrl(string discoveryDocument, string issuer)
    {
        var configuration = new OpenIdConnectConfiguration(discoveryDocument);
        if (configuration.Issuer != issuer)
        {
            throw new InvalidDataException(
                $"The issuer calls itself '{configuration.Issuer}'. That must equal the bound URL and the claim 'iss'."
            );
        }

        if (!Uri.TryCreate(configuration.JwksUri, UriKind.Absolute, out var url))
        {
            throw new InvalidDataException("The document has no URL in 'jwks_uri'.");
        }

        // An issuer uses plain HTTP only on a loopback address. Only such an issuer may do the same for its keys.
        var isLocal = new Uri(issuer).Scheme == Uri.UriSchemeHttp && url is { Scheme: "http", IsLoopback: true };
        return url.Scheme == Uri.UriSchemeHttps || isLocal
            ? url
            : throw new InvalidDataException($"The keys at {url.AbsoluteUri} are not protected by TLS.");
    }

    private static List<SecurityKey> ParseKeys(string json)
    {
        // The limit counts published keys. GetSigningKeys returns a key twice if it comes with a certificate.
        var keySet = new JsonWebKeySet(json);
        if (keySet.Keys.Count > MaxKeys)
        {
            throw new InvalidDataException($"The issuer has more than {MaxKeys} keys.");
        }

        // A broken issuer or a proxy can send an empty set, which must not lock out every client.
        var keys = keySet.GetSigningKeys().Where(IsUsable).ToList();
        return keys.Count > 0
            ? keys
            : throw new InvalidDataException("The issuer publishes no ECDSA key and no RSA key of 2,048 bits or more.");
    }

    /// <remarks>RFC 7518, section 3.3, requires RSA keys of at least 2,048 bits.</remarks>
    private static bool IsUsable(SecurityKey key) =>
        key is ECDsaSecurityKey or AsymmetricSecurityKey { KeySize: >= 2048 } && key.CanComputeJwkThumbprint();

    /// <summary>Downloads and parses one document, and adds its address to any failure.</summary>
    private async Task<(T Document, bool HasSentToken)> FetchAsync<T>(
        Uri url,
        string issuer,
        bool maySendToken,
        Func<string, T> parse
    )
    {
        // Only a loopback address may use plain HTTP. A proxy that got such a request could answer with its own keys.
        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = !url.IsLoopback };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, chain, errors) => Verify(chain, errors);
        using var http = new HttpClient(handler)
        {
            Timeout = RequestTimeout,
            MaxResponseContentBufferSize = MaxDocumentBytes,
        };

        // Common firewall rules reject a request without a user agent.
        http.DefaultRequestHeaders.UserAgent.Add(new("Ordo", ProductVersion.InformationalVersion));
        var tokenNote = "";
        try
        {
            using var response = await http.GetAsync(url);
            string? token = null;
            if (await RequiresTokenAsync(response))
            {
                token = maySendToken ? await ReadTokenAsync(issuer) : null;
                tokenNote = DescribeToken(maySendToken, hasSentToken: token is not null);
            }

            if (token is null)
            {
                return (await ParseAsync(response), HasSentToken: false);
            }

            http.DefaultRequestHeaders.Authorization = new("Bearer", token);
            using var secondResponse = await http.GetAsync(url);
            return (await ParseAsync(secondResponse), HasSentToken: true);
        }
        catch (Exception failure)
        {
            throw new IOException($"GET {url.AbsoluteUri} failed. {Describe(failure)} {tokenNote}".TrimEnd(), failure);
        }

        async Task<T> ParseAsync(HttpResponseMessage message) =>
            parse(await message.EnsureSuccessStatusCode().Content.ReadAsStringAsync());
    }

    private static string Describe(Exception failure) =>
        failure switch
        {
            HttpRequestException { HttpRequestError: HttpRequestError.NameResolutionError } =>
                "The name of the host or its proxy cannot be resolved.",
            HttpRequestException { HttpRequestError: HttpRequestError.ProxyTunnelError } => failure.Message,
            HttpRequestException { StatusCode: { } status } => $"The response has the status {(int)status}.",
            OperationCanceledException => $"There was no response within {RequestTimeout.TotalSeconds} seconds.",
            _ => $"{failure.GetBaseException().Message.TrimEnd('.')}.",
        };

    /// <summary>Explains a denial. It names a setting only if that setting can help.</summary>
    private string DescribeToken(bool maySendToken, bool hasSentToken)
    {
        if (!maySendToken)
        {
            return "The member sends no token to another server than a public issuer's own. Make the keys public.";
        }

        if (hasSentToken)
        {
            return $"The member has sent the token in {SettingKeys.IssuerTokenFile}.";
        }

        return tokenPath.Length == 0
            ? $"If the issuer requires one of its own JWTs, set {SettingKeys.IssuerTokenFile}."
            : $"The member has sent no token, because it cannot read a JWT of this issuer from '{tokenPath}'.";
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

    /// <summary>Accepts a certificate from a CA of the system or of the additional file.</summary>
    /// <exception cref="AuthenticationException">
    /// The certificate is rejected. Returning false instead would lose the reason.
    /// </exception>
    private bool Verify(X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors == SslPolicyErrors.None)
        {
            return true;
        }

        if (errors != SslPolicyErrors.RemoteCertificateChainErrors || chain is null)
        {
            throw new AuthenticationException("The server has no certificate for this host name.");
        }

        using var custom = new X509Chain { ChainPolicy = chain.ChainPolicy.Clone() };
        if (caPath.Length > 0)
        {
            custom.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            custom.ChainPolicy.CustomTrustStore.ImportFromPemFile(caPath);
            if (custom.Build(chain.ChainElements[0].Certificate))
            {
                return true;
            }
        }

        throw new AuthenticationException(
            chain.ChainStatus.Any(status => status.Status == X509ChainStatusFlags.NotTimeValid)
                ? "The server's certificate has expired, or is not valid yet."
                : $"The server's certificate is not trusted. If its CA is private, add it to {SettingKeys.IssuerCa}."
        );
    }
}
