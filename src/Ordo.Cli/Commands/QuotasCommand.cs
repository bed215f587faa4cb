using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo cluster quotas</c>: shows how much of each quota the cluster and each user have used.</summary>
internal static partial class QuotasCommand
{
    public static CliCommand Create()
    {
        var command = new CliCommand(
            "quotas",
            "Shows the quotas, which limit what the cluster stores. Lists the total usage and the usage of each "
                + "user.",
            "ordo cluster quotas"
        );
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var quotas = await client.Admin.ListQuotasAsync();
            if (parsed.WantsJson)
            {
                JsonOutput.Print(new QuotaListJson(quotas), QuotasJsonContext.Default.QuotaListJson);
                return;
            }

            var table = new TextTable("user", "resource", "count", "max count", "MiB", "max MiB");
            foreach (var quota in quotas)
            {
                table.AddRow(FormatRow(quota));
            }

            table.WriteToConsole();
        });
        return command;
    }

    private static string[] FormatRow(QuotaInfo quota)
    {
        var hasCount = quota.MaxCount > 0;

        // Only memory limits keys and registers. Their maximum count is a technical bound that is never reached.
        var isLimitedByCount = hasCount && quota.Resource is not ("keys" or "registers");
        return
        [
            quota.User ?? "(cluster)",
            quota.Resource,
            hasCount ? $"{quota.Count}" : "-",
            isLimitedByCount ? $"{quota.MaxCount}" : "-",
            FormatMebibytes(quota.Bytes),
            FormatMebibytes(quota.MaxBytes),
        ];
    }

    private static string FormatMebibytes(long bytes) =>
        (bytes / 1024.0 / 1024).ToString("F1", CultureInfo.InvariantCulture);

    private sealed record QuotaListJson(IReadOnlyList<QuotaInfo> Quotas);

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(QuotaListJson))]
    private sealed partial class QuotasJsonContext : JsonSerializerContext;
}
