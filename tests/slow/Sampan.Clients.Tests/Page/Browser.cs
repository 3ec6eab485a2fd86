using OpenQA.Selenium;
using OpenQA.Selenium.Chrome;

namespace Sampan.Clients.Tests.Page;

/// <summary>A headless Chromium with an empty profile, which ends with this object.</summary>
internal sealed class Browser : IDisposable
{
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

    /// <summary>Answers the question that the page asks. Returns the question.</summary>
    public string Answer(string text)
    {
        var question = _driver.SwitchTo().Alert();
        var asked = question.Text ?? string.Empty;
        question.SendKeys(text);
        question.Accept();
        return asked;
    }

    /// <summary>Confirms the question that the page asks.</summary>
    public void Confirm() => _driver.SwitchTo().Alert().Accept();

    /// <summary>Selects the text of a field, or focuses a button, and types.</summary>
    public void TypeAt(string selector, string keys)
    {
        _driver.ExecuteScript("const e = document.querySelector(arguments[0]); e.focus(); e.select?.()", selector);
        Type(keys);
    }

    /// <summary>Waits until the visible text of an element contains this text. The page reports its changes.</summary>
    public void Expect(string selector, string text)
    {
        try
        {
            _driver.ExecuteAsyncScript(
                """
                const [selector, text, done] = arguments;
                const observer = new MutationObserver(check);
                function check() {
                  if (document.querySelector(selector)?.innerText.includes(text)) {
                    observer.disconnect();
                    done();
                  }
                }
                observer.observe(document, { subtree: true, childList: true, characterData: true, attributes: true });
                check();
                """,
                selector,
                text);
        }
        catch (WebDriverTimeoutException)
        {
            Assert.Fail($"'{text}' does not appear in {selector}. The page is:\n{TextOf("body")}");
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _driver.Dispose();
        _service.Dispose();
        Directory.Delete(_profile, recursive: true);
    }
}
