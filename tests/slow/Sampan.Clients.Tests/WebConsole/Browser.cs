using OpenQA.Selenium;
using OpenQA.Selenium.Chrome;
using Sampan.TestSupport;

namespace Sampan.Clients.Tests.WebConsole;

/// <summary>A headless Chromium with an empty profile, which ends with this object.</summary>
internal sealed class Browser : IDisposable
{
    /// <summary>The script of axe-core, which checks accessibility.</summary>
    public const string Axe = "artifacts/peers/node_modules/axe-core/axe.min.js";

    private const string ProgramPath = "/usr/bin";

    private static readonly string[] _arguments =
    [
        "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
        "--disable-component-update", "--disable-sync", "--window-size=1280,1000",
    ];

    // The limits of a wait, and of a command that can contain one. Only a failing test reaches them.
    private static readonly TimeSpan _waitLimit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan _commandLimit = TimeSpan.FromMinutes(2);

    private readonly string _profile = Directory.CreateTempSubdirectory("sampan-browser-").FullName;
    private readonly ChromeDriverService _service;
    private readonly ChromeDriver _driver;

    /// <summary>Starts the browser and opens a page.</summary>
    public Browser(string url)
    {
        var options = new ChromeOptions { BinaryLocation = Path.Combine(ProgramPath, "chromium") };
        options.AddArguments(_arguments);
        options.AddArgument($"--user-data-dir={_profile}");
        if (Environment.IsPrivilegedProcess)
        {
            // Chromium refuses to start its sandbox as root.
            options.AddArgument("--no-sandbox");
        }

        _service = ChromeDriverService.CreateDefaultService(ProgramPath, "chromedriver");
        _service.SuppressInitialDiagnosticInformation = true;
        _driver = new ChromeDriver(_service, options, _commandLimit);
        _driver.Manage().Timeouts().AsynchronousJavaScript = _waitLimit;
        _driver.Navigate().GoToUrl(url);
    }

    /// <summary>Types text at the element that has the keyboard focus.</summary>
    public void Type(string keys) => _driver.SwitchTo().ActiveElement().SendKeys(keys);

    /// <summary>Returns the value of an expression.</summary>
    public object? Read(string expression) => _driver.ExecuteScript($"return {expression};");

    /// <summary>Returns the visible text of the first element that a selector finds.</summary>
    public string TextOf(string selector) => _driver.FindElement(By.CssSelector(selector)).Text;

    /// <summary>Opens the address that follows the # of the console.</summary>
    public void Open(string address) => _driver.ExecuteScript("location.hash = arguments[0]", address);

    /// <summary>Waits for a button or a link with this name, focuses it, and presses Enter.</summary>
    public void Press(string name)
    {
        WaitFor(
            $"the control '{name}'",
            """
            const found = [...scope.querySelectorAll('a, button')].find(
              one => one.checkVisibility() && (one.ariaLabel ?? one.textContent) === given[0]);
            found?.focus();
            return found;
            """,
            name);
        Type(Keys.Enter);
    }

    /// <summary>Waits for a field whose label begins with this text, and replaces its value by typing.</summary>
    public void Fill(string label, string keys)
    {
        WaitFor(
            $"the field '{label}'",
            """
            const found = [...scope.querySelectorAll('label')].find(
              one => one.checkVisibility() && one.textContent.startsWith(given[0]))?.control;
            found?.focus();
            found?.select?.();
            return found;
            """,
            label);
        Type(keys);
    }

    /// <summary>Waits until the visible text of an element contains this text.</summary>
    public void Expect(string selector, string text) => WaitFor(
        $"'{text}' in {selector}",
        "return document.querySelector(given[0])?.innerText.includes(given[1]);",
        selector,
        text);

    /// <summary>Waits until the current view shows a text, and then checks it with axe-core.</summary>
    public void ExpectView(string text)
    {
        Expect("main", text);
        Check();
    }

    /// <summary>Confirms the open dialog, after a check with axe-core, and waits for the result.</summary>
    public void Confirm(string verb, string result)
    {
        Expect("dialog[open]", verb);
        Check();
        Press(verb);
        Expect("#done", result);
    }

    /// <summary>Lets the next request for a view reach the member, and keeps its answer from the page.</summary>
    public void HoldNextAnswer(string view) => _driver.ExecuteScript(
        """
        const real = window.fetch, view = arguments[0], loss = Promise.withResolvers();
        window.loseAnswer = loss.resolve;
        window.fetch = async (url, request) => {
          if (!request.body?.includes(view)) {
            return real(url, request);
          }

          window.fetch = real;
          window.heldSignal = request.signal;
          await Promise.all([real(url, request), loss.promise]);
          throw new TypeError('The connection is lost.');
        };
        """,
        view);

    /// <summary>Ends the held request as a lost connection does.</summary>
    public void LoseHeldAnswer() => Read("window.loseAnswer()");

    /// <summary>Uses another time zone from now on.</summary>
    public void UseTimeZone(string name) =>
        _driver.ExecuteCdpCommand("Emulation.setTimezoneOverride", new() { ["timezoneId"] = name });

    /// <summary>Uses the dark colors and the screen of a telephone from now on.</summary>
    public void UseDarkTelephone()
    {
        var dark = new Dictionary<string, object?> { ["name"] = "prefers-color-scheme", ["value"] = "dark" };
        _driver.ExecuteCdpCommand("Emulation.setEmulatedMedia", new() { ["features"] = new[] { dark } });
        _driver.ExecuteCdpCommand(
            "Emulation.setDeviceMetricsOverride",
            new() { ["width"] = 375, ["height"] = 740, ["deviceScaleFactor"] = 1, ["mobile"] = true });
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _driver.Dispose();
        _service.Dispose();
        Directory.Delete(_profile, recursive: true);
    }

    private void Check()
    {
        if (Read("typeof axe") is "undefined")
        {
            _driver.ExecuteScript(File.ReadAllText(Path.Combine(RepositoryRoot.Path, Axe)));
        }

        var violations = _driver.ExecuteAsyncScript("""
            axe.run().then(({ violations }) => arguments[0](
              violations.map(one => `${one.id}: ${one.nodes[0].html}`).join('\n')), error => arguments[0](`${error}`));
            """);
        Assert.Equal(string.Empty, violations);
        Assert.Equal(true, Read("document.documentElement.scrollWidth <= document.documentElement.clientWidth"));
        Assert.Equal(0L, Read("document.querySelectorAll('main img, dialog img').length"));
    }

    // The page reports its changes. While a dialog is open, the condition looks for controls only there.
    private void WaitFor(string what, string condition, params object[] given)
    {
        try
        {
            _driver.ExecuteAsyncScript(
                $$"""
                const given = [...arguments], done = given.pop();
                const holds = scope => { {{condition}} };
                const observer = new MutationObserver(check);
                function check() {
                  const isCurrent = document.getElementById('view').dataset.address === location.hash;
                  if (isCurrent && holds(document.querySelector('dialog[open]') ?? document)) {
                    observer.disconnect();
                    done();
                  }
                }
                observer.observe(document, { subtree: true, childList: true, characterData: true, attributes: true });
                check();
                """,
                given);
        }
        catch (WebDriverTimeoutException)
        {
            Assert.Fail($"The page lacks {what}. It is:\n{TextOf("body")}");
        }
    }
}
