using Microsoft.Extensions.Configuration;
using OpenTelemetry.Resources;
using Ordo.Primitives;
using Ordo.Server.Options;

namespace Ordo.Server.Metrics;

/// <summary>Configures the export of telemetry from a standalone member to an OpenTelemetry collector.</summary>
/// <remarks>
/// The endpoint comes from Ordo's setting, or else from the standard environment variable. The OpenTelemetry SDK reads
/// the protocol, headers, intervals and sampling from the other <c>OTEL_</c> variables.
/// </remarks>
internal static class OtlpConfiguration
{
    private const string EnvironmentVariablePrefix = "OTEL_";
    private const string EndpointVariable = "OTEL_EXPORTER_OTLP_ENDPOINT";
    private const string SdkDisabledVariable = "OTEL_SDK_DISABLED";

    /// <summary>Returns the endpoint of the collector, or an empty string if the export is disabled.</summary>
    public static string GetEndpoint(OrdoMemberOptions options) =>
        bool.TryParse(Environment.GetEnvironmentVariable(SdkDisabledVariable), out var isDisabled) && isDisabled ? ""
        : options.OtlpEndpoint.Length > 0 ? options.OtlpEndpoint
        : Environment.GetEnvironmentVariable(EndpointVariable) ?? "";

    /// <summary>Adds the endpoint and the <c>OTEL_</c> variables to the configuration that the SDK reads.</summary>
    public static void Configure(IConfigurationBuilder configuration, string endpoint)
    {
        var variables = new ConfigurationBuilder()
            .AddEnvironmentVariables()
            .Build()
            .AsEnumerable()
            .Where(variable =>
                variable.Key.StartsWith(EnvironmentVariablePrefix, StringComparison.Ordinal)
                && variable.Key != EndpointVariable
            );
        configuration.AddInMemoryCollection([.. variables, new(EndpointVariable, endpoint)]);
    }

    /// <summary>Identifies the member by its API address, unless environment variables override that.</summary>
    public static void ConfigureResource(ResourceBuilder resource, OrdoMemberOptions options) =>
        resource
            .AddService(
                "ordo",
                serviceVersion: ProductVersion.InformationalVersion,
                serviceInstanceId: $"{options.SelfMemberEntry.UrlHost}:{options.SelfMemberEntry.ApiPort}"
            )
            .AddEnvironmentVariableDetector();
}
