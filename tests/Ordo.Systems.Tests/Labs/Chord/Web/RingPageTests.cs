using Microsoft.Playwright;
using Ordo.Browser;
using static Microsoft.Playwright.Assertions;

namespace Ordo.Systems.Tests.Labs.Chord.Web;

/// <summary>
/// Tests the page in Chromium. <see cref="RingPageHarness"/> fails a test if the page raises an error, writes to the
/// console or violates its content security policy.
/// </summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class RingPageTests(ChromiumFixture chromium) : IClassFixture<ChromiumFixture>
{
    // The first six IDs that the registry assigns in a 5-bit ring.
    private static readonly int[] NodeIds = [24, 26, 2, 16, 31, 25];

    [Fact]
    public async Task Diagram_shows_every_node_with_its_ID_and_key_count()
    {
        var ring = new FakeRingInspector(5, NodeIds);
        ring.SaveKey("Kazan", "This is text for Kazan");
        await using var page = await RingPageHarness.StartHostAndOpenPageAsync(chromium, ring);
        await Expect(page.NodeCirclesLocator).ToHaveCountAsync(6);
        foreach (var node in NodeIds)
        {
            await Expect(page.LocateNodeLabel(node)).ToHaveTextAsync(node == 24 ? "241 key" : $"{node}0 keys");
        }

        await Expect(page.LocateBySelector("#summary"))
            .ToHaveTextAsync("6 nodes · 32 IDs · 1 key, each on 3 nodes · with a registry");
        await Expect(page.LocateBySelector("#state")).ToHaveTextAsync("live");
    }

    [Fact]
    public async Task Selected_node_shows_its_fingers_and_neighbors()
    {
        var ring = new FakeRingInspector(5, NodeIds);
        await using var page = await RingPageHarness.StartHostAndOpenPageAsync(chromium, ring);
        await page.LocateNodeCircle(2).ClickAsync();
        await Expect(page.LocateBySelector("#details-title")).ToHaveTextAsync("Node 2");
        await Expect(page.LocateBySelector("#fingers tbody tr")).ToHaveTextAsync(["1–4316", "51824"]);
        await Expect(page.LocateBySelector(".fingers .finger")).ToHaveCountAsync(2);
        await Expect(page.LocateNodeCircle(2)).ToContainClassAsync("selected");
        await Expect(page.LocateNodeCircle(16)).ToContainClassAsync("successor");
        await Expect(page.LocateNodeCircle(31)).ToContainClassAsync("predecessor");
        await Expect(page.LocateBySelector(".owned path")).ToHaveCountAsync(1);
    }

    [Fact]
    public async Task Lookup_shows_its_path_and_result()
    {
        var ring = new FakeRingInspector(5, NodeIds);
        ring.SaveKey("alpha", "This is text for alpha");
        await using var page = await RingPageHarness.StartHostAndOpenPageAsync(chromium, ring);
        await page.SubmitKeyLookupAsync("alpha");
        await Expect(page.LocateBySelector("#result .summary")).ToHaveTextAsync("alpha → ID 7 → node 16, 2 hops");
        await Expect(page.LocateBySelector("#result .steps")).ToHaveTextAsync("24 → 2 → 16");
        await Expect(page.LocateBySelector("#result .value")).ToHaveTextAsync("This is text for alpha");
        await Expect(page.LocateBySelector(".path .hop")).ToHaveCountAsync(2);
        await Expect(page.LocateNodeCircle(16)).ToContainClassAsync("on-path");
        await page.LocateBySelector("#clear").ClickAsync();
        await Expect(page.LocateBySelector(".path .hop")).ToHaveCountAsync(0);
    }

    [Theory]
    [InlineData("\"<b>bold</b> 🦊 & 'quoted'")]
    [InlineData("<script>document.title='taken'</script><img src=x onerror=alert(1)>")]
    [InlineData("a key with spaces, Ünïcode, 漢字 and \u202ea turn")]
    public async Task Keys_with_markup_or_Unicode_are_displayed_literally(string key)
    {
        var ring = new FakeRingInspector(5, NodeIds);
        ring.SaveKey(key, $"the text of {key}");
        await using var page = await RingPageHarness.StartHostAndOpenPageAsync(chromium, ring);
        await page.SubmitKeyLookupAsync(key);
        await Expect(page.LocateBySelector("#result .summary bdi")).ToHaveTextAsync(key);
        await Expect(page.LocateBySelector("#result .value")).ToHaveTextAsync($"the text of {key}");
        await Expect(page.LocateBySelector("#result :is(b, script, img)")).ToHaveCountAsync(0);
        await Expect(page.Page).Not.ToHaveTitleAsync("taken");
    }

    [Fact]
    public async Task Empty_key_can_be_looked_up()
    {
        await using var page = await RingPageHarness.StartHostAndOpenPageAsync(
            chromium,
            new FakeRingInspector(5, NodeIds)
        );
        await page.SubmitKeyLookupAsync("");
        await Expect(page.LocateBySelector("#result .summary"))
            .ToHaveTextAsync("(the empty key) → ID 1 → node 2, 2 hops");
    }

    [Fact]
    public async Task Joins_and_leaves_appear_without_a_reload()
    {
        var ring = new FakeRingInspector(5, NodeIds);
        await using var page = await RingPageHarness.StartHostAndOpenPageAsync(chromium, ring);
        await Expect(page.NodeCirclesLocator).ToHaveCountAsync(6);
        ring.AddNode(9, "127.0.0.1:20009");
        await Expect(page.LocateNodeCircle(9)).ToHaveCountAsync(1);
        await Expect(page.LocateBySelector("#log")).ToContainTextAsync("node 9 joined");
        ring.MarkNodeUnresponsive(31);
        await Expect(page.LocateNodeCircle(31)).ToContainClassAsync("unresponsive");
        await Expect(page.LocateBySelector("#log")).ToContainTextAsync("node 31 became unresponsive");
        ring.RemoveNode(31);
        await Expect(page.LocateNodeCircle(31)).ToHaveCountAsync(0);
        await Expect(page.LocateBySelector("#log")).ToContainTextAsync("node 31 left");
    }

    [Fact]
    public async Task Node_list_supports_keyboard_navigation()
    {
        await using var page = await RingPageHarness.StartHostAndOpenPageAsync(
            chromium,
            new FakeRingInspector(5, NodeIds)
        );
        await page.LocateNodeButton(24).FocusAsync();
        await page.Page.Keyboard.PressAsync("ArrowDown");
        await Expect(page.LocateNodeButton(25)).ToBeFocusedAsync();
        await page.Page.Keyboard.PressAsync("Enter");
        await Expect(page.LocateBySelector("#details-title")).ToHaveTextAsync("Node 25");
        await Expect(page.LocateNodeButton(25)).ToHaveAttributeAsync("aria-pressed", "true");
        await page.Page.Keyboard.PressAsync("End");
        await Expect(page.LocateNodeButton(31)).ToBeFocusedAsync();
        await Expect(page.LocateNodeButton(31)).ToHaveAccessibleNameAsync("Node 31, 127.0.0.1:20004, 0 keys, live");
    }

    [Fact]
    public async Task Renders_and_filters_a_ring_of_3000_nodes()
    {
        var ring = FakeRingInspector.CreateSha1Ring(3000);
        await using var page = await RingPageHarness.StartHostAndOpenPageAsync(chromium, ring);
        await Expect(page.LocateBySelector("#summary")).ToContainTextAsync("3\u202f000 nodes");
        await Expect(page.LocateBySelector("#more"))
            .ToHaveTextAsync("Showing the first 120 of 3000 nodes. Use the filter to find others.");
        await page.LocateBySelector("#filter").FillAsync("127.0.0.1:22999");
        await Expect(page.LocateBySelector("#nodes button")).ToHaveCountAsync(1);
        await page.LocateBySelector("#nodes button").ClickAsync();
        await Expect(page.LocateBySelector("#details dd").First).ToHaveTextAsync("127.0.0.1:22999");
    }

    [Fact]
    public async Task Shows_and_clears_a_ring_error()
    {
        var ring = new FakeRingInspector(5, NodeIds)
        {
            ReportedRingErrorMessage = "Node 26 did not tell its successor.",
        };
        await using var page = await RingPageHarness.StartHostAndOpenPageAsync(chromium, ring);
        await Expect(page.LocateBySelector("#error")).ToHaveTextAsync("Node 26 did not tell its successor.");
        ring.ReportedRingErrorMessage = null;
        await Expect(page.LocateBySelector("#error")).ToBeHiddenAsync();
    }

    [Fact]
    public async Task Reports_a_lost_connection_and_reconnects()
    {
        var ring = new FakeRingInspector(5, NodeIds);
        await using var page = await RingPageHarness.StartHostAndOpenPageAsync(chromium, ring);
        await Expect(page.LocateBySelector("#state")).ToHaveTextAsync("live");
        await page.StopWebHostAsync();
        await Expect(page.LocateBySelector("#state")).ToHaveTextAsync("connection lost, trying again …");
        await page.SubmitKeyLookupAsync("Kazan");
        await Expect(page.LocateBySelector("#result"))
            .ToHaveTextAsync("The node is not responding. Try again after the page reconnects.");
        ring.AddNode(9, "127.0.0.1:20009");
        await page.RestartWebHostAsync();
        await Expect(page.LocateBySelector("#state")).ToHaveTextAsync("live");
        await Expect(page.LocateNodeCircle(9)).ToHaveCountAsync(1);
        await Expect(page.LocateBySelector("#log")).ToContainTextAsync("connected again");
    }

    [Fact]
    public async Task Reduced_motion_disables_animations()
    {
        await using var page = await RingPageHarness.StartHostAndOpenPageAsync(
            chromium,
            new FakeRingInspector(5, NodeIds),
            new() { ReducedMotion = ReducedMotion.Reduce }
        );
        await page.SubmitKeyLookupAsync("alpha");
        await Expect(page.LocateBySelector(".path .hop")).ToHaveCountAsync(2);
        Assert.Equal(0, await page.Page.EvaluateAsync<int>("document.getAnimations().length"));
    }

    [Fact]
    public async Task Page_fits_a_phone_screen()
    {
        await using var page = await RingPageHarness.StartHostAndOpenPageAsync(
            chromium,
            FakeRingInspector.CreateSha1Ring(20),
            new()
            {
                ViewportSize = new() { Width = 360, Height = 740 },
            }
        );
        await Expect(page.NodeCirclesLocator).ToHaveCountAsync(20);
        await page.SubmitKeyLookupAsync(new string('x', 500));
        await Expect(page.LocateBySelector("#result .summary")).ToBeVisibleAsync();
        Assert.Equal(360, await page.Page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
    }
}
