using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;
using Ordo.Client.Connections;

namespace Ordo.Client.Hosting;

/// <summary>Reads the options of one client from its configuration section and its connection string.</summary>
/// <remarks>
/// No error quotes any part of a connection string. After a typing mistake, any part can contain the token.
/// </remarks>
/// <param name="serviceKey">The key of the client, or null for the default client.</param>
internal sealed class ClientConfiguration(string? serviceKey)
{
    private const string Endpoints = nameof(OrdoClientOptions.Endpoints);
    private const string Token = nameof(OrdoClientOptions.Token);
    private const string SyntaxAdvice = "Use 'URL,URL' or 'Endpoints=URL,URL;Token=TOKEN'.";
    private const StringSplitOptions SplitOptions =
        StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;

    public string OptionsName => serviceKey ?? Options.DefaultName;

    public string Section =>
        serviceKey is null ? OrdoClientOptions.SectionName : $"{OrdoClientOptions.SectionName}:{serviceKey}";

    private string ConnectionStringKey => $"ConnectionStrings:{serviceKey ?? "ordo"}";

    private string EndpointsKey => $"{Section}:{Endpoints}";

    /// <summary>Returns the configuration key that gives this client its endpoints, or null if there is none.</summary>
    public string? FindEndpointsKey(IConfiguration configuration)
    {
        if (!string.IsNullOrWhiteSpace(configuration[ConnectionStringKey]))
        {
            return ConnectionStringKey;
        }

        return configuration.GetSection(EndpointsKey).GetChildren().Any() ? EndpointsKey : null;
    }

    /// <exception cref="OptionsValidationException">The settings are malformed or contradict each other.</exception>
    public void Bind(IConfiguration configuration, OrdoClientOptions options)
    {
        // The binder would ignore this value, and the client would connect to the default endpoints.
        if (!string.IsNullOrEmpty(configuration[EndpointsKey]))
        {
            throw CreateError(
                $"{EndpointsKey} is a single value, but must be a list. Set {EndpointsKey}:0, {EndpointsKey}:1 and so "
                    + $"on, or put comma-separated addresses in {ConnectionStringKey}."
            );
        }

        BindSection(configuration.GetSection(Section), options);
        var connectionString = configuration[ConnectionStringKey];
        if (string.IsNullOrWhiteSpace(connectionString))
        {
            return;
        }

        var settings = ParseSettings(connectionString);
        if (options.Endpoints.Count > 0)
        {
            throw CreateConflictError(Endpoints);
        }

        options.Endpoints = ParseEndpoints(settings.GetValueOrDefault(Endpoints, ""));
        if (settings.GetValueOrDefault(Token) is { Length: > 0 } token)
        {
            options.Token = string.IsNullOrEmpty(options.Token) ? token : throw CreateConflictError(Token);
        }
    }

    /// <remarks>Binding the whole object would also try to bind the callback and the certificate objects.</remarks>
    private void BindSection(IConfiguration section, OrdoClientOptions options)
    {
        options.Endpoints = [.. options.Endpoints, .. section.GetSection(Endpoints).Get<string[]>() ?? []];
        options.ClusterId = section.GetValue(nameof(options.ClusterId), options.ClusterId);
        options.Token = section.GetValue(nameof(options.Token), options.Token);
        options.TokenFile = section.GetValue(nameof(options.TokenFile), options.TokenFile);
        options.AllowInsecureToken = section.GetValue(nameof(options.AllowInsecureToken), options.AllowInsecureToken);
        options.Certificate = section.GetValue(nameof(options.Certificate), options.Certificate);
        options.CertificateKey = section.GetValue(nameof(options.CertificateKey), options.CertificateKey);
        options.CaCertificate = section.GetValue(nameof(options.CaCertificate), options.CaCertificate);
        options.Timeout = ReadDuration(section, nameof(options.Timeout)) ?? options.Timeout;
        options.ConnectTimeout = ReadDuration(section, nameof(options.ConnectTimeout)) ?? options.ConnectTimeout;
        options.StallTimeout = ReadDuration(section, nameof(options.StallTimeout)) ?? options.StallTimeout;
        options.MaxBackoff = ReadDuration(section, nameof(options.MaxBackoff)) ?? options.MaxBackoff;
        options.UseSessions = section.GetValue(nameof(options.UseSessions), options.UseSessions);
    }

    private TimeSpan? ReadDuration(IConfiguration section, string key)
    {
        if (section[key] is not { } text)
        {
            return null;
        }

        return DurationParser.ParseSetting(text)
            ?? throw CreateError($"{Section}:{key} is '{text}'. Use a duration such as 500ms, 30s or 5m.");
    }

    private Dictionary<string, string> ParseSettings(string connectionString)
    {
        var settings = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (index, part) in connectionString.Split(';', SplitOptions).Index())
        {
            var pair = part.Split('=', count: 2, StringSplitOptions.TrimEntries);
            var name = pair.Length == 1 ? Endpoints : pair[0];
            var isKnown = settings.Comparer.Equals(name, Endpoints) || settings.Comparer.Equals(name, Token);
            if (!isKnown || !settings.TryAdd(name, pair[^1]))
            {
                throw CreateError(
                    $"Setting {index + 1} of {ConnectionStringKey} is unknown or repeated. {SyntaxAdvice} Put other "
                        + $"settings in the section {Section}."
                );
            }
        }

        return settings;
    }

    private List<string> ParseEndpoints(string text)
    {
        List<string> endpoints = [.. text.Split(',', SplitOptions)];
        if (endpoints.Count == 0)
        {
            throw CreateError($"{ConnectionStringKey} has no endpoints. {SyntaxAdvice}");
        }

        var invalidIndex = endpoints.FindIndex(endpoint => !MemberAddress.TryParse(endpoint, out _));
        if (invalidIndex >= 0)
        {
            throw CreateError(
                $"Endpoint {invalidIndex + 1} of {ConnectionStringKey} is invalid. Use host:port, http://host:port or "
                    + "https://host:port. Separate endpoints with ',' and settings with ';'."
            );
        }

        return endpoints;
    }

    private OptionsValidationException CreateConflictError(string setting) =>
        CreateError($"Both {ConnectionStringKey} and {Section}:{setting} set the client's {setting}. Remove one.");

    private OptionsValidationException CreateError(string message) =>
        new(OptionsName, typeof(OrdoClientOptions), [message]);
}
