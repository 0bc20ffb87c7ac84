CREATE DATABASE mailmanweb;
