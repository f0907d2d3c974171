# `make site` builds this from the copy of the manual that scripts/manual.sh makes. hooks.py takes the navigation from docs/README.md.
site_name: Kamaitachi
site_description: A distributed, durable cache that ranks and screens financial time series
site_url: !ENV [SITE_URL, ""]
repo_url: https://github.com/kamaitachi/kamaitachi
edit_uri: edit/main/
docs_dir: ../../bin/manual
site_dir: ../../bin/site
hooks: [hooks.py]
extra_css: [wide.css]

strict: true
validation:
  nav:
    omitted_files: info # the notes on packages and decisions are reached through links
  links:
    absolute_links: warn
    unrecognized_links: warn
    anchors: warn

theme:
  name: material
  custom_dir: theme
  font: false # the reader's own fonts, so that the site loads none from another host
  icon:
    logo: material/chart-line
  features: [content.code.copy, navigation.footer, navigation.tabs, navigation.top, search.highlight, search.suggest]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Switch to light mode}

plugins:
  - search:
      # Punctuation separates words, so that a search finds the name in `ttm(x)`. jieba separates Chinese words with \u200b.
      separator: '[\s\u200b\-,:!=\[\]()"`/]+|\.(?!\d)'

markdown_extensions:
  - sane_lists # a numbered rule keeps its number
  - tables
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      toc_depth: 3
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # the anchors that GitHub gives
