using Microsoft.Playwright;
using Ordo.Browser;
using static Microsoft.Playwright.Assertions;

namespace Ordo.EndToEnd.Tests.WebConsole;

/// <summary>Tests that the console neither changes nor loses the data of messages and nodes.</summary>
[Part(TestPart.Variants)]
public sealed class ConsoleContentTests(ChromiumFixture chromium, SharedMember shared) : ConsoleTest(chromium, shared)
{
    private static readonly byte[] AllBytes = [.. Enumerable.Range(0, 256).Select(value => (byte)value), 13, 10];

    private readonly string _name = SharedMember.CreateUniqueName();

    private string Node => $"nodes/{_name}";

    [Fact]
    public async Task Messages_keep_their_bytes_in_the_console_and_the_CLI()
    {
        var text = "\uFEFFone\r\ntwo\u202E\n"u8.ToArray();
        var file = Path.Combine(Cluster.WorkingDirectory, _name);
        File.WriteAllBytes(file, AllBytes);
        await RunShellAsync($"ordo topic publish {_name} --file - --server {Address} < {_name}");
        await using var console = await OpenAsync($"topics/{_name}");
        await console.Button("Publish").ClickAsync();
        await console.Dialog.GetByLabel("File").SetInputFilesAsync(file);
        await console.SubmitAsync();
        await Expect(console.Dialog).ToBeHiddenAsync();
        await console.Button("Publish").ClickAsync();
        await console.Dialog.GetByLabel("Base64").CheckAsync();
        await console.SubmitAsync(("Message", "*"));
        await console.RejectsAsync("not valid Base64");
        await console.SubmitAsync(("Message", Convert.ToBase64String(text)));
        await Expect(console.Dialog).ToBeHiddenAsync();

        foreach (var (offset, bytes) in new[] { (1, AllBytes), (2, AllBytes), (3, text) })
        {
            Assert.Equal(bytes, await console.DownloadBytesAsync($"Download message {offset}"));
            await RunShellAsync($"ordo topic read {_name} --offset {offset} --raw --server {Address} > {_name}");
            Assert.Equal(bytes, File.ReadAllBytes(file));
        }
    }

    [Fact]
    public async Task A_date_means_local_midnight()
    {
        await CallAsync($"POST topics/{_name}/messages", "hello");
        await using var console = await OpenAsync($"topics/{_name}", timeZone: "America/Los_Angeles");
        await console.Button("Go to time").ClickAsync();
        await console.SubmitAsync(("Time", "2027-02-30"));
        await console.RejectsAsync("Time: invalid value '2027-02-30'.");

        var request = await console.Page.RunAndWaitForRequestAsync(
            () => console.SubmitAsync(("Time", "2027-01-09")),
            sent => sent.Url.Contains("since=", StringComparison.Ordinal)
        );
        Assert.Contains("2027-01-09T08:00:00", Uri.UnescapeDataString(request.Url), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Edit", "Data")]
    [InlineData("Delete", "confirm")]
    public async Task A_node_that_is_recreated_just_before_the_write_is_left_alone(string action, string field)
    {
        await CallAsync($"PUT {Node}");
        await using var console = await OpenAsync($"tree/{_name}");
        await console.Page.RouteAsync("**/tree/commit*", async route =>
        {
            await CallAsync($"DELETE {Node}");
            await CallAsync($"PUT {Node}", """{"data":"theirs"}""");
            await route.ContinueAsync();
        });
        await console.Button(action).ClickAsync();
        await console.SubmitAsync((field, $"/{_name}"));

        await console.RejectsAsync("Someone else has made a change");
        Assert.Equal("theirs", await GetDataAsync());
    }

    [Fact]
    public async Task After_a_conflict_the_keyboard_alone_can_reload_and_save_the_same_text()
    {
        await CallAsync($"PUT {Node}");
        await using var console = await OpenAsync($"tree/{_name}");
        await console.Button("Edit").PressAsync("Enter");
        await Expect(console.Dialog.GetByLabel("Data")).ToBeFocusedAsync();
        await console.Page.Keyboard.TypeAsync("mine");
        await CallAsync($"PATCH {Node}", """{"data":"theirs"}""");
        await console.Button("Save").PressAsync("Enter");
        await Expect(console.Button("Reload")).ToBeFocusedAsync();
        await console.Page.Keyboard.PressAsync("Enter");
        await Expect(console.Dialog.Locator("pre")).ToHaveTextAsync("theirs");
        await console.AssertAccessibleAsync();
        await console.Button("Save").PressAsync("Enter");
        await Expect(console.Button("Edit")).ToBeFocusedAsync();
        await Expect(console.Card("Data")).ToContainTextAsync("mine");

        await console.Button("Edit").ClickAsync();
        await CallAsync($"DELETE {Node}");
        await console.SubmitAsync(("Data", "again"));
        await console.Button("Reload").ClickAsync();
        await console.Button("Create").ClickAsync();
        await Expect(console.Dialog).ToBeHiddenAsync();
        Assert.Equal("again", await GetDataAsync());
    }

    [Fact]
    public async Task A_node_shows_its_expiry_and_only_built_in_nodes_cannot_be_deleted()
    {
        var created = await CallAsync($"PUT {Node}", """{"mode":"ttl","ttl":"7200s"}""");
        var expiry = created.BodyJson.GetProperty("metadata").GetProperty("modifiedAt").GetDateTimeOffset().AddHours(2);
        await using var console = await OpenAsync($"tree/{_name}", timeZone: "UTC");
        await console.ShowsAsync(
            FormattableString.Invariant($"TTL 2 hours Expires about {expiry:yyyy-MM-dd HH:mm:ss}")
        );

        await console.GoToAsync("tree/zookeeper");
        await console.ShowsAsync("quota");
        await Expect(console.Button("Delete")).ToBeHiddenAsync();
        var path = $"/zookeeper/{_name}";
        var file = new FilePayload
        {
            Name = "data",
            MimeType = "application/octet-stream",
            Buffer = AllBytes,
        };
        await console.Button("Create node").ClickAsync();
        await console.Dialog.GetByLabel("File").SetInputFilesAsync(file);
        await console.SubmitAsync(("Path", path));
        Assert.Equal(AllBytes, await console.DownloadBytesAsync("Download"));
        await console.RunAsync("Delete", ("confirm", path));
        await console.ShowsAsync("quota");
        await Expect(console.Link(_name)).ToBeHiddenAsync();
    }

    private async Task<string?> GetDataAsync() =>
        (await CallAsync($"GET {Node}")).BodyJson.GetProperty("data").GetString();
}
