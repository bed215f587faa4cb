using System.Globalization;
using System.Text.Json;
using Ordo.Cli.Api;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo cluster quotas</c>: what the cluster and each user have used of their quotas.</summary>
internal static class QuotasCommand
{
    public static Verb Create()
    {
        var servers = ServerOption.Create();
        var json = VerbOptions.Json();
        var command = new Verb(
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
            var response = parsed.Client(servers).Send(new ApiRequest("GET", "/v1/cluster/quotas"));
            if (parsed.GetValue(json))
            {
                Console.Out.WriteLine(response.GetRawText());
                return;
            }

            var table = new TextTable(["user", "resource", "count", "max count", "MiB", "max MiB"]);
            foreach (var quota in response.List("quotas"))
            {
                table.Add(CellsOf(quota));
            }

            table.Write();
        });
        return command;
    }

    private static string[] CellsOf(JsonElement quota)
    {
        var hasCount = quota.Text("resource") != "messages";
        return
        [
            quota.GetProperty("user").GetString() ?? "(cluster)",
            quota.Text("resource"),
            hasCount ? quota.Text("count") : "-",
            hasCount ? quota.Text("maxCount") : "-",
            Mebibytes(quota.Number("bytes")),
            Mebibytes(quota.Number("maxBytes")),
        ];
    }

    private static string Mebibytes(long bytes) => (bytes / 1024.0 / 1024).ToString("F1", CultureInfo.InvariantCulture);
}
