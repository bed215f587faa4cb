using System.Globalization;
using System.Text.Json;
using Ordo.Cli.Api;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo cluster quotas</c>: what the cluster and each user have used of their quotas.</summary>
internal static class QuotasCommand
{
    public static CliCommand Create()
    {
        var servers = ServerOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "quotas",
            "Shows how much of each quota the cluster and each user have used.",
            "ordo cluster quotas"
        )
        {
            servers,
            json,
        };
        command.SetAction(parsed =>
        {
            var response = parsed.CreateApiClient(servers).Send(new ApiRequest("GET", "/v1/cluster/quotas"));
            if (parsed.GetValue(json))
            {
                Console.Out.WriteLine(response.GetRawText());
                return;
            }

            var table = new TextTable(["user", "resource", "count", "max count", "MiB", "max MiB"]);
            foreach (var quota in response.GetArrayItems("quotas"))
            {
                table.AddRow(FormatRow(quota));
            }

            table.WriteToConsole();
        });
        return command;
    }

    private static string[] FormatRow(JsonElement quota)
    {
        var hasCount = quota.GetPropertyDisplayText("resource") != "messages";
        return
        [
            quota.GetProperty("user").GetString() ?? "(cluster)",
            quota.GetPropertyDisplayText("resource"),
            hasCount ? quota.GetPropertyDisplayText("count") : "-",
            hasCount ? quota.GetPropertyDisplayText("maxCount") : "-",
            FormatMebibytes(quota.GetRequiredInt64("bytes")),
            FormatMebibytes(quota.GetRequiredInt64("maxBytes")),
        ];
    }

    private static string FormatMebibytes(long bytes) =>
        (bytes / 1024.0 / 1024).ToString("F1", CultureInfo.InvariantCulture);
}
